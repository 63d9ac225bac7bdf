import type { ClusterOverview } from "../../../ports/cluster-overview.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { breaches } from "../../../resources/check.ts";
import { type RestoreSpec, restoreSchema } from "../../../resources/restore.ts";
import type { Schema } from "../../../resources/schema.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import {
  ACCEPTED_RESTORE_ANNOTATION,
  IGNORE_BACKUP_ANNOTATION,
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
  const restore = status?.restore;
  const isAbandoned = restore?.phase === "Pending" && restore.failure !== null;
  const isNeeded = status === null || (restore?.dependsOnSource === true && !isAbandoned);
  return cluster.spec.restore === undefined && isNeeded ? acceptedRestoreOf(cluster, configMap) : null;
}

export const withRestore = (cluster: ClusterResource, restore: RestoreSpec | null): ClusterResource =>
  restore === null ? cluster : { ...cluster, spec: { ...cluster.spec, restore } };

const CLUSTER_ID_LENGTH_MAX = 128;

/** The value names a cluster, so an annotation that stays in a manifest does not ignore the next cluster's backup. */
export const ignoredBackupOf = ({ metadata }: ClusterResource): string | undefined =>
  metadata.annotations?.[IGNORE_BACKUP_ANNOTATION]?.slice(0, CLUSTER_ID_LENGTH_MAX);

export const HAS_DATA_NEXT_STEP =
  "To use that data, remove spec.restore. To restore, choose another name, or delete the Cluster and then its PVCs " +
  "and MetadataShards.";

/** In place of a hash: the data comes from `spec.backup.autoRestore` alone. */
const AUTOMATIC = "automatic";

/** The request that the imported restore point came from; null if none is imported, or the request is unknown. */
function originOf({ cluster, configMap, claims, status }: RestoreInput): string | null {
  const source = status?.restore?.source ?? null;
  if (source === null) return null;
  const recorded = claims.find(({ restoredFrom }) => restoredFrom !== undefined)?.restoredFrom;
  // The spec may have changed since the import.
  const accepted = acceptedRestoreOf(cluster, configMap);
  return (
    recorded ?? (accepted === null && source.isInOwnStore ? AUTOMATIC : restoreHashOf(withRestore(cluster, accepted)))
  );
}

/**
 * The controller ignores the request of a cluster that a restore created. So retained volumes of an earlier restore
 * would pass for the result of this one, unless the operator compares the requests.
 */
export function otherRestoreHold(input: RestoreInput): ConditionState | null {
  const hash = restoreHashOf(input.cluster);
  if (hash === null) return null;
  const other = input.claims.find(({ restoredFrom = hash }) => restoredFrom !== hash);
  if (other === undefined && (originOf(input) ?? hash) === hash) return null;
  const holder = other === undefined ? "the cluster" : `PVC ${other.name}`;
  const says = `Nothing was restored: ${holder} has the data of another source or restore point.`;
  return condition("False", "ClusterHasData", `${says} ${HAS_DATA_NEXT_STEP}`);
}

/** Notes on the PVCs which request their data comes from, once the controller has imported the restore point. */
function claimActions(input: RestoreInput): Action[] {
  const { cluster, claims } = input;
  const hash = originOf(input);
  if (hash === null) return [];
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
