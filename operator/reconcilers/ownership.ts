import type { ResourceOwner } from "#contract/resource-owner.ts";
import type { ClusterControl } from "../ports/cluster-control.ts";
import { type Cache, type Kind, type Kubernetes, type KubernetesObject, objectNameOf } from "../ports/kubernetes.ts";
import { matchesLabels } from "../resources/namespace-selector.ts";
import { type ClusterResource, clusterIn, isPaused } from "../specs/custom-resources.ts";
import { hashOf } from "../specs/hash.ts";
import { selectorOf } from "./cluster-reference.ts";

/* Which Topic or User owns a topic or user, and whether its absence means that it was deleted (docs/adr/0034). */

interface Owning extends KubernetesObject {
  readonly spec: { readonly deletionPolicy?: ResourceOwner["deletionPolicy"]; readonly skipDeletionDelay?: boolean };
}

/**
 * Identifies this Cluster object together with its stored metadata. It survives restarts and upgrades, and changes when
 * either is created again, as in a restore. Null while the controller is not active.
 */
export async function lineageOf(cluster: KubernetesObject, control: ClusterControl): Promise<string | null> {
  const storeUid = await control.read("storeUid");
  return storeUid === null ? null : hashOf([cluster.metadata.uid, storeUid]);
}

export const ownerOf = ({ metadata, spec }: Owning, lineage: string): ResourceOwner => ({
  namespace: metadata.namespace ?? "",
  name: metadata.name,
  uid: metadata.uid ?? "",
  deletionPolicy: spec.deletionPolicy ?? "Delete",
  ...(spec.skipDeletionDelay === true && { skipsDeletionDelay: true }),
  lineage,
});

/**
 * An owner is bound if it was recorded in the current lineage. Only a missing bound owner counts as deleted: a missing
 * unbound owner may not have been restored yet.
 */
export const isBound = (owner: ResourceOwner, lineage: string): boolean => owner.lineage === lineage;

/**
 * Whether the owner is unbound and its namespace has not been listed yet, as after an upgrade. The resource may exist,
 * so the stored owner must be kept.
 */
export const isOwnerUnread = (cache: Cache, owner: ResourceOwner | undefined, lineage: string): boolean =>
  owner !== undefined && !isBound(owner, lineage) && !cache.isSyncedIn(owner.namespace);

/** The conflicting resource that is the stored owner, or its restored copy. A restore reorders creation timestamps. */
export function holderOf<Resource extends KubernetesObject>(
  conflicts: readonly Resource[],
  owner: ResourceOwner | undefined,
  lineage: string,
): Resource | undefined {
  if (owner === undefined) return undefined;
  return conflicts.find(({ metadata: { uid, namespace, name } }) =>
    isBound(owner, lineage) ? uid === owner.uid : namespace === owner.namespace && name === owner.name,
  );
}

/**
 * Asks the API server whether the object with this uid exists. After a restore of etcd, a watch cache can hold objects
 * that no longer exist. An owner that was bound to such an object would look deleted once the cache is refreshed.
 */
export const isLive = async (kubernetes: Kubernetes, object: KubernetesObject): Promise<boolean> =>
  (await readLive(kubernetes, object)) !== null;

async function readLive(kubernetes: Kubernetes, object: KubernetesObject): Promise<KubernetesObject | null> {
  const outcome = await kubernetes.get({ kind: object.kind as Kind, ...objectNameOf(object) });
  if (outcome.kind !== "done") return null;
  const { uid, deletionTimestamp } = outcome.value.metadata;
  return uid === object.metadata.uid && deletionTimestamp === undefined ? outcome.value : null;
}

/**
 * Whether topics and users may be deleted from the Cluster. A terminating namespace deletes its Cluster only after its
 * pods, and the last restore point must still have every topic and user.
 *
 * False also if the cached `cluster` is outdated: the current one may be paused, delay deletions, or allow a tenant.
 */
export async function acceptsDeletions(kubernetes: Kubernetes, cluster: KubernetesObject): Promise<boolean> {
  if (!(await kubernetes.isNamespaceActive(objectNameOf(cluster).namespace))) return false;
  const live = clusterIn(await readLive(kubernetes, cluster));
  return live !== null && !isPaused(live) && live.metadata.generation === cluster.metadata.generation;
}

/**
 * Whether the API server confirms what the caches say: that the Cluster no longer allows the namespace. With a
 * selector, only the namespace's current labels or a 404 prove that.
 */
export async function isRemovalConfirmed(
  kubernetes: Kubernetes,
  cluster: ClusterResource,
  namespace: string,
): Promise<boolean> {
  if (!(await acceptsDeletions(kubernetes, cluster))) return false;
  const selector = selectorOf(cluster);
  if (selector === undefined) return true;
  const live = await kubernetes.get({ kind: "Namespace", namespace: "", name: namespace });
  return live.kind === "done" ? !matchesLabels(selector, live.value.metadata.labels) : live.kind === "notFound";
}
