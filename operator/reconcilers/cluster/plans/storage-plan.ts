import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { quantityOf } from "../../../resources/quantity.ts";
import { momentOf } from "../../../resources/timestamp.ts";
import type { ClaimMetadata } from "../../../specs/claim-metadata.ts";
import {
  CLUSTER_ID_ANNOTATION,
  INSTANCE_LABEL,
  RESTORED_FROM_ANNOTATION,
  ordinalOf,
  STORAGE_CLASS_ANNOTATION,
  TEMPORARY_ANNOTATION,
} from "../../../specs/naming.ts";
import type { ConditionState } from "../../conditions.ts";
import { lacksExpansion } from "../actions/refusals.ts";

/** A broker's volume claim. */
export interface Claim {
  readonly name: string;
  readonly uid: string;
  readonly requested: string;
  readonly capacity: string | null;
  /** Why Kubernetes does not get on with a resize; null when it does not say so. */
  readonly complaint: string | null;
  /** The CSI driver cannot provide the requested size, so Kubernetes has stopped trying. */
  readonly isSizeInfeasible?: boolean;
  /** The volume is expanded, but its file system is not. */
  readonly awaitsFileSystem?: boolean;
  readonly metadata: ClaimMetadata;
  readonly isPending: boolean;
  /** It is Pending, and refers to no snapshot, PVC or PersistentVolume. Only such a PVC is known to have no data. */
  readonly isEmpty: boolean;
  /** Uid of the Cluster with which it goes; null when it outlives it. */
  readonly owner: string | null;
  /** It has the label by which Argo CD would take it for a part of an application. */
  readonly hasInstanceLabel: boolean;
  /** The id of the cluster whose data the volume holds; null if none is recorded. */
  readonly clusterId: string | null;
  /** The `restoreHashOf` the restore that created its data; absent if none is recorded. */
  readonly restoredFrom?: string | undefined;
  /** The requested storage class, "" for the default; null if it was not recorded. */
  readonly desiredClass: string | null;
  readonly storageClass: string | null;
  readonly version: string;
  readonly createdAtMs?: number | null;
  /** Name of its PersistentVolume; absent until it is bound. */
  readonly volume?: string | undefined;
  readonly isTerminating?: boolean;
  /** The value of `TEMPORARY_ANNOTATION`. */
  readonly temporaryFor?: string | undefined;
  /** Its VolumeAttributesClass. `state` is Pending, InProgress or Infeasible while Kubernetes changes it. */
  readonly attributes?: Readonly<Record<"requested" | "current" | "state", string | undefined>>;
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
  const isPending = status.phase === "Pending";
  const hasSource = [spec?.dataSource, spec?.dataSourceRef, spec?.volumeName, spec?.selector].some(Boolean);
  return {
    name: claim.metadata.name,
    uid: claim.metadata.uid ?? "",
    requested: spec?.resources?.requests?.["storage"] ?? "0",
    capacity: status.capacity?.["storage"] ?? null,
    complaint: error?.message ?? (isInfeasible ? `resize status ${allocated}` : null),
    isSizeInfeasible: /^ControllerResize(Infeasible|Failed)$/.test(allocated),
    isPending,
    isEmpty: isPending && !hasSource,
    awaitsFileSystem: (status.conditions ?? []).some(
      ({ type, status: is }) => type === "FileSystemResizePending" && is === "True",
    ),
    metadata: { labels: claim.metadata.labels ?? {}, annotations: claim.metadata.annotations ?? {} },
    owner: ownerUidOf(claim),
    hasInstanceLabel: hasInstanceLabel(claim),
    clusterId: clusterIdOf(claim),
    restoredFrom: claim.metadata.annotations?.[RESTORED_FROM_ANNOTATION],
    desiredClass: claim.metadata.annotations?.[STORAGE_CLASS_ANNOTATION] ?? null,
    storageClass: spec?.storageClassName ?? null,
    version: claim.metadata.resourceVersion ?? "",
    createdAtMs: momentOf(claim.metadata.creationTimestamp),
    volume: spec?.volumeName,
    isTerminating: claim.metadata.deletionTimestamp !== undefined,
    temporaryFor: claim.metadata.annotations?.[TEMPORARY_ANNOTATION],
    attributes: {
      requested: spec?.volumeAttributesClassName,
      current: status.currentVolumeAttributesClassName,
      state: status.modifyVolumeStatus?.status,
    },
  };
}

export interface ClaimTemplate {
  readonly size: string;
  readonly storageClass: string | null;
  /** The value of `PVC_METADATA_ANNOTATION`. */
  readonly metadataRecord?: string | undefined;
}

export interface StorageInput {
  readonly isEphemeral: boolean;
  readonly wanted: string;
  /** `spec.storage.size`. `wanted` is larger if the volumes have grown automatically. */
  readonly minSize: string;
  /** See `sizeLimitFieldOf`. */
  readonly limitField: string;
  /** Null: the namespace's default. */
  readonly wantedClass: string | null;
  readonly wantedAttributes: string | undefined;
  /** The brokers below this id need a PVC. */
  readonly brokers: number;
  /** The StatefulSet's claim template differs from the desired one. */
  readonly hasOldTemplate: boolean;
  /** See `heldSizeOf`. */
  readonly heldSize: string | null;
  readonly claims: readonly Claim[];
  /** The PVCs that a volume replacement will delete. */
  readonly outdated: readonly Claim[];
  /** Those of `outdated` that are not worth an expansion. */
  readonly frozen: readonly Claim[];
  /** See `unusedClaims`. */
  readonly unused: readonly Claim[];
  /** Why the API server rejected the last attempt to resize the PVC to `wanted`. */
  readonly refusalOf: (claim: Claim) => string | undefined;
  /** Why the last attempt to recreate the StatefulSet was rejected. */
  readonly recreationRefusal: string | undefined;
  /** See `ClusterObserved.overdue`. */
  readonly overdue: ReadonlySet<string>;
  /** No roll may still need the previous pod template, which is lost with the StatefulSet. */
  readonly isSettled: boolean;
  /** A roll waits only for pods whose volumes do not exist yet. */
  readonly isRollAwaitingVolumes: boolean;
}

export interface StoragePlan {
  /** The current size of the volumes. */
  readonly size: string;
  /** Present if `resize` is an automatic expansion. Only a new step has a message, for its Event. */
  readonly growth?: { readonly size: string; readonly message?: string };
  /** PVCs whose requested size is to change. */
  readonly resize: readonly Claim[];
  /** PVCs whose VolumeAttributesClass is to change. */
  readonly modify: readonly Claim[];
  /** Empty PVCs that differ from the desired volume, or that no broker needs. They are deleted. */
  readonly discard: readonly Claim[];
  /** Delete the StatefulSet and orphan its pods; it is recreated with the new claim template. */
  readonly isRemade: boolean;
  readonly conditionState: ConditionState;
}

/** What the condition StorageResized is derived from. The PVCs in these lists are bound. */
export interface StorageFindings extends StorageInput {
  readonly hasGrown: boolean;
  readonly isRemade: boolean;
  /** PVCs that no replacement will delete. */
  readonly kept: readonly Claim[];
  /** Kept PVCs whose request is to change. */
  readonly resize: readonly Claim[];
  /** Kept PVCs that lack capacity. */
  readonly expanding: readonly Claim[];
  /** PVCs with another class or size than `wanted`. */
  readonly different: readonly Claim[];
}

export const amount = (quantity: string | null): number => (quantity === null ? 0 : (quantityOf(quantity) ?? 0));

/** An admission policy may have changed the class, so the class that the operator requested counts too. */
export const hasClass = ({ desiredClass, storageClass }: Claim, wanted: string | null): boolean =>
  wanted === null ? (desiredClass ?? "") === "" : [desiredClass, storageClass].includes(wanted);

/** A PVC may be smaller than the grown volumes, because no more was admitted. It is expanded once it is bound. */
const isDesired = (claim: Claim, { wanted, minSize, wantedClass, wantedAttributes }: StorageInput): boolean =>
  amount(claim.requested) >= amount(minSize) &&
  amount(claim.requested) <= amount(wanted) &&
  hasClass(claim, wantedClass) &&
  [undefined, wantedAttributes].includes(claim.attributes?.requested);

export const isTemplateOld = (template: ClaimTemplate | null, wanted: ClaimTemplate): boolean =>
  template !== null &&
  (amount(template.size) !== amount(wanted.size) ||
    template.storageClass !== wanted.storageClass ||
    template.metadataRecord !== wanted.metadataRecord);

/** What there is of volumes, for the rules of a Cluster that must know. */
export function volumesOf(claims: readonly Claim[]): { volumes: number; size?: string } {
  const sizes = claims.flatMap(({ isPending, capacity }) => (isPending || capacity === null ? [] : [capacity]));
  const largest = sizes.sort((a, b) => amount(b) - amount(a))[0];
  const volumes = claims.filter(({ isPending }) => !isPending).length;
  return { volumes, ...(largest === undefined ? {} : { size: largest }) };
}

/**
 * Changes the PVCs in place, as far as Kubernetes permits. The PVCs come first, so that a rejection leaves everything
 * else unchanged. The claim template is immutable, so the StatefulSet is then recreated around its pods.
 */
export function planStorage(input: StorageInput): {
  changes: Omit<StoragePlan, "conditionState">;
  findings: StorageFindings | null;
} {
  const { wanted, wantedAttributes, claims, outdated, refusalOf, hasOldTemplate } = input;
  if (input.isEphemeral) {
    return { changes: { size: wanted, resize: [], modify: [], discard: [], isRemade: false }, findings: null };
  }
  const volumes = claims.filter(({ isPending }) => !isPending);
  const kept = volumes.filter((claim) => !outdated.includes(claim));
  const isSmall = ({ requested }: Claim): boolean => amount(requested) < amount(wanted);
  // Kubernetes 1.34 lets a request fall as long as it stays above the capacity, which corrects a failed expansion.
  const isExcessive = ({ requested, capacity }: Claim): boolean =>
    capacity !== null && amount(requested) > amount(wanted) && amount(wanted) > amount(capacity);
  const resize = volumes
    .filter((claim) => (isSmall(claim) && !input.frozen.includes(claim)) || isExcessive(claim))
    .filter((claim) => kept.includes(claim) || refusalOf(claim) === undefined);
  const modify = kept.filter(({ attributes }) => ![undefined, attributes?.requested].includes(wantedAttributes));
  // The StatefulSet recreates a missing PVC from its claim template, so the template must be corrected first.
  const isWrong = (claim: Claim): boolean =>
    (ordinalOf(claim.name) ?? 0) >= input.brokers || (!hasOldTemplate && !isDesired(claim, input));
  const discard = claims.filter((claim) => claim.isEmpty && claim.temporaryFor === undefined && isWrong(claim));
  // After a cancelled shrink, neither size fits all volumes. Those that cannot be expanded are then only reported.
  const hasWantedSize = volumes.some((claim) => !isSmall(claim));
  const staysSmall = (claim: Claim): boolean => hasWantedSize && isSmall(claim) && lacksExpansion(refusalOf(claim));
  const expandable = kept.filter((claim) => !staysSmall(claim));
  const isRemade = hasOldTemplate && mayRecreateStatefulSet(input, expandable.filter(isSmall));
  const hasGrown = amount(wanted) > amount(input.minSize);
  const isDifferent = (claim: Claim): boolean =>
    amount(claim.requested) !== amount(wanted) || !hasClass(claim, input.wantedClass);
  const findings = {
    ...input,
    hasGrown,
    isRemade,
    kept,
    resize: resize.filter((claim) => expandable.includes(claim)),
    expanding: expandable.filter(({ capacity }) => amount(capacity) < amount(wanted)),
    different: volumes.filter(isDifferent),
  };
  const growth = hasGrown && { growth: { size: wanted } };
  return { changes: { size: wanted, ...growth, resize, modify, discard, isRemade }, findings };
}

/** The new claim template follows expansions and rolls, unless these would wait for it, or never end. */
function mayRecreateStatefulSet(input: StorageInput, unexpanded: readonly Claim[]): boolean {
  const { claims, outdated, refusalOf } = input;
  if (input.heldSize !== null) return false;
  // Without a volume, no broker has started, so there is no roll to remember.
  if (claims.every(({ isPending }) => isPending)) return true;
  const hasWrongClaim = claims.some((claim) => claim.isEmpty && !claim.temporaryFor && !isDesired(claim, input));
  const isNeeded = hasWrongClaim || outdated.length > 0;
  const awaitsExpansion = unexpanded.some((claim) => !isNeeded || refusalOf(claim) === undefined);
  return !awaitsExpansion && (input.isSettled || (hasWrongClaim && input.isRollAwaitingVolumes));
}
