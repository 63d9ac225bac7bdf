import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { breaches } from "../../../resources/check.ts";
import { type RestoreSpec, restoreSchema } from "../../../resources/restore.ts";
import type { Schema } from "../../../resources/schema.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import {
  ACCEPTED_RESTORE_ANNOTATION,
  RESTORED_FROM_ANNOTATION,
  RESUME_RETENTION_ANNOTATION,
} from "../../../specs/naming.ts";
import { restoreHashOf } from "../../../specs/object-store.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import { type Action, ask, claimIdentity } from "../actions/actions.ts";
import { noted } from "../cluster-config.ts";
import { type Claim, ownerUidOf } from "./storage-plan.ts";

export interface RestoreInput {
  readonly cluster: ClusterResource;
  readonly configMap: KubernetesObject | null;
  readonly claims: readonly Claim[];
  /** Null while the controller is not active. */
  readonly status: ClusterOverview | null;
}

/** The `spec.restore` that brokers were last given. The ConfigMap of a deleted Cluster of this name does not count. */
export function acceptedRestoreOf(cluster: ClusterResource, configMap: KubernetesObject | null): RestoreSpec | null {
  if (configMap === null || ownerUidOf(configMap) !== cluster.metadata.uid) return null;
  const accepted = noted(configMap, ACCEPTED_RESTORE_ANNOTATION);
  return accepted !== null && breaches(restoreSchema as unknown as Schema, accepted).length === 0
    ? (accepted as RestoreSpec)
    : null;
}

/** A `spec.restore` that was removed, and that brokers keep because the source may have the only copy of records. */
export function keptRestoreOf({ cluster, configMap, status }: Omit<RestoreInput, "claims">): RestoreSpec | null {
  const isNeeded = status === null || status.restore?.dependsOnSource === true;
  return cluster.spec.restore === undefined && isNeeded ? acceptedRestoreOf(cluster, configMap) : null;
}

export const withRestore = (cluster: ClusterResource, restore: RestoreSpec | null): ClusterResource =>
  restore === null ? cluster : { ...cluster, spec: { ...cluster.spec, restore } };

export const HAS_DATA_NEXT_STEP =
  "To use that data, remove spec.restore. To restore, choose another name, or delete the Cluster and then its PVCs " +
  "and MetadataShards.";

/**
 * The controller ignores the request of a cluster that a restore created. So retained volumes of an earlier restore
 * would pass for the result of this one, unless the operator compares the requests.
 */
export function otherRestoreHold({ cluster, claims }: Pick<RestoreInput, "cluster" | "claims">): ConditionState | null {
  const hash = restoreHashOf(cluster);
  const other = claims.find(({ restoredFrom = hash }) => restoredFrom !== hash);
  if (hash === null || other === undefined) return null;
  const says = `Nothing was restored: PVC ${other.name} has the data of another source or restore point.`;
  return condition("False", "ClusterHasData", `${says} ${HAS_DATA_NEXT_STEP}`);
}

/** Notes on the PVCs which request their data comes from, once the controller has imported the restore point. */
function claimActions({ cluster, claims, status }: RestoreInput): Action[] {
  const hash = restoreHashOf(cluster);
  if (hash === null || (status?.restore?.source ?? null) === null) return [];
  return claims
    .filter(({ restoredFrom }) => restoredFrom === undefined)
    .map((claim) => ({
      kind: "patch",
      key: `restore of ${claim.name}`,
      object: claimIdentity(cluster, claim),
      patch: { metadata: { annotations: { [RESTORED_FROM_ANNOTATION]: hash } } },
    }));
}

/** The value names the paused topics, so an annotation that stays in a manifest has no effect on a later restore. */
function resumeActions({ cluster, status }: RestoreInput): Action[] {
  const requested = cluster.metadata.annotations?.[RESUME_RETENTION_ANNOTATION];
  if (requested === undefined || requested !== status?.pausedTopicsHash) return [];
  return [ask("resume retention", { kind: "resumeRetention", topic: null })];
}

export const restoreActions = (input: RestoreInput): Action[] => [...claimActions(input), ...resumeActions(input)];
