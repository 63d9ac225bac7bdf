import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { quantityOf } from "../../../resources/quantity.ts";
import {
  CLUSTER_ID_ANNOTATION,
  INSTANCE_LABEL,
  RESTORED_FROM_ANNOTATION,
  STORAGE_CLASS_ANNOTATION,
} from "../../../specs/naming.ts";
import { type ConditionState, condition } from "../../conditions.ts";

/** A broker's volume claim. */
export interface Claim {
  readonly name: string;
  readonly uid: string;
  readonly requested: string;
  readonly capacity: string | null;
  /** Why Kubernetes does not get on with a resize; null when it does not say so. */
  readonly complaint: string | null;
  readonly isPending: boolean;
  /** Uid of the Cluster with which it goes; null when it outlives it. */
  readonly owner: string | null;
  /** It has the label by which Argo CD would take it for a part of an application. */
  readonly hasInstanceLabel: boolean;
  /** Id of the cluster whose data it holds; null when nobody has noted it. */
  readonly clusterId: string | null;
  /** The `restoreHashOf` the restore that created its data; absent if none is recorded. */
  readonly restoredFrom?: string | undefined;
  /** The storage class that was asked for, "" for the default; null when nobody has noted it. */
  readonly desiredClass: string | null;
  readonly storageClass: string | null;
  readonly version: string;
  /** Name of its PersistentVolume; absent until it is bound. */
  readonly volume?: string | undefined;
  readonly isTerminating?: boolean;
}

export const ownerUidOf = ({ metadata }: KubernetesObject): string | null =>
  metadata.ownerReferences?.find(({ kind }) => kind === "Cluster")?.uid ?? null;

export const clusterIdOf = ({ metadata }: KubernetesObject): string | null =>
  metadata.annotations?.[CLUSTER_ID_ANNOTATION] ?? null;

export const hasInstanceLabel = ({ metadata }: KubernetesObject): boolean =>
  metadata.labels?.[INSTANCE_LABEL] !== undefined;

export function claimOf(claim: KubernetesObject): Claim {
  const { spec, status = {} } = fieldsOf<V1PersistentVolumeClaim>(claim);
  const allocated = status.allocatedResourceStatuses?.["storage"] ?? "";
  const error = status.conditions?.find(({ type, status: is }) => type.endsWith("ResizeError") && is === "True");
  const isInfeasible = /Infeasible$|Failed$/.test(allocated);
  return {
    name: claim.metadata.name,
    uid: claim.metadata.uid ?? "",
    requested: spec?.resources?.requests?.["storage"] ?? "0",
    capacity: status.capacity?.["storage"] ?? null,
    complaint: error?.message ?? (isInfeasible ? `resize status ${allocated}` : null),
    isPending: status.phase === "Pending",
    owner: ownerUidOf(claim),
    hasInstanceLabel: hasInstanceLabel(claim),
    clusterId: clusterIdOf(claim),
    restoredFrom: claim.metadata.annotations?.[RESTORED_FROM_ANNOTATION],
    desiredClass: claim.metadata.annotations?.[STORAGE_CLASS_ANNOTATION] ?? null,
    storageClass: spec?.storageClassName ?? null,
    version: claim.metadata.resourceVersion ?? "",
    volume: spec?.volumeName,
    isTerminating: claim.metadata.deletionTimestamp !== undefined,
  };
}

export interface ClaimTemplate {
  readonly size: string;
  readonly storageClass: string | null;
}

export interface StorageInput {
  readonly isEphemeral: boolean;
  readonly wanted: string;
  /** Null: the namespace's default. */
  readonly wantedClass: string | null;
  /** The StatefulSet's claim template; null without a StatefulSet. */
  readonly template: ClaimTemplate | null;
  readonly claims: readonly Claim[];
  /** What the API server said to the last try to resize; null when it took it. */
  readonly refusal: string | null;
  /** Every pod is on the newest template: the StatefulSet may be made anew without forgetting what it rolls. */
  readonly isSettled: boolean;
}

export interface StoragePlan {
  /** Claims to be made larger. */
  readonly grow: readonly Claim[];
  /** Unbound PVCs that differ from the desired volume. They are deleted and recreated. */
  readonly discard: readonly Claim[];
  /** Delete the StatefulSet and leave its pods; it is made anew with the new size. */
  readonly isRemade: boolean;
  readonly conditionState: ConditionState;
}

const amount = (quantity: string | null): number => (quantity === null ? 0 : (quantityOf(quantity) ?? 0));

const isDesired = ({ requested, desiredClass, storageClass }: Claim, { wanted, wantedClass }: StorageInput): boolean =>
  amount(requested) === amount(wanted) &&
  (desiredClass === null ? [null, storageClass].includes(wantedClass) : desiredClass === (wantedClass ?? ""));

/** What there is of volumes, for the rules of a Cluster that must know. */
export function volumesOf(claims: readonly Claim[]): { volumes: number; size?: string } {
  const sizes = claims.flatMap(({ isPending, capacity }) => (isPending || capacity === null ? [] : [capacity]));
  const largest = sizes.sort((a, b) => amount(b) - amount(a))[0];
  const volumes = claims.filter(({ isPending }) => !isPending).length;
  return { volumes, ...(largest === undefined ? {} : { size: largest }) };
}

/**
 * Volumes grow where their class allows it. Claims first: if they are refused, nothing else has been touched. The
 * StatefulSet's own template cannot be changed, so it is replaced around its pods.
 */
export function planStorage(input: StorageInput): StoragePlan {
  const { wanted, wantedClass, claims, template } = input;
  const volumes = claims.filter(({ isPending }) => !isPending);
  const isTemplateOld =
    template !== null && (amount(template.size) !== amount(wanted) || template.storageClass !== wantedClass);
  // The template first: the StatefulSet makes claims by it as soon as one is missing.
  const isWrong = (claim: Claim): boolean => claim.isPending && !isDesired(claim, input);
  const discard = isTemplateOld || input.isEphemeral ? [] : claims.filter(isWrong);
  const rest = (conditionState: ConditionState): StoragePlan => ({
    grow: [],
    discard,
    isRemade: false,
    conditionState,
  });
  if (input.isEphemeral)
    return rest(condition("True", "Ephemeral", "Storage is ephemeral; there is no volume to resize."));
  const small = volumes.filter((claim) => amount(claim.requested) < amount(wanted));
  // Where there is no volume, no broker has begun, and nothing is forgotten.
  const isRemade = isTemplateOld && small.length === 0 && (input.isSettled || volumes.length === 0);
  if (small.length > 0) {
    const says =
      input.refusal === null
        ? condition("False", "Resizing", `Requested expansion of ${names(small)} to ${wanted}.`)
        : condition(
            "False",
            "ResizeRefused",
            `The volumes cannot be expanded to ${wanted}: ${input.refusal}. Use a StorageClass with ` +
              "allowVolumeExpansion. Other changes are applied with the old size.",
          );
    return { grow: small, discard, isRemade: false, conditionState: says };
  }
  const complaining = claims.find((claim) => claim.complaint !== null && amount(claim.capacity) < amount(wanted));
  if (complaining !== undefined) {
    const message = `Cannot expand ${complaining.name} to ${wanted}: ${complaining.complaint}. See the PVC's Events.`;
    return { grow: [], discard, isRemade, conditionState: condition("False", "ResizeFailed", message) };
  }
  const growing = claims.filter((claim) => !claim.isPending && amount(claim.capacity) < amount(wanted));
  if (growing.length > 0) {
    return {
      grow: [],
      discard,
      isRemade,
      conditionState: condition("False", "Resizing", `Expanding ${names(growing)} to ${wanted}.`),
    };
  }
  if (isTemplateOld)
    return {
      grow: [],
      discard,
      isRemade,
      conditionState: condition("False", "Resizing", "The StatefulSet is being recreated."),
    };
  return rest(condition("True", "AsWished", `Every volume has size ${wanted}.`));
}

const names = (claims: readonly Claim[]): string => claims.map(({ name }) => name).join(", ");
