import type { TopicOwner } from "#contract/rows.ts";
import { isGranted } from "#contract/tenancy.ts";
import type { Cache } from "../../ports/kubernetes.ts";
import type { ClusterResource, TopicResource } from "../../specs/custom-resources.ts";
import { type Advice, mayBeAllowed, selectionFailure } from "../cluster-reference.ts";
import { tenancyOf } from "../tenant-limits.ts";

/* Which Topics keep a topic from being deleted with its owner (docs/adr/0034). */

interface Succession {
  readonly cluster: ClusterResource;
  /** The topic's name in Kafka. */
  readonly name: string;
  readonly owner: Pick<TopicOwner, "namespace" | "name">;
  readonly isDelayed?: boolean;
}

/** The namespaces whose Topics may take over the topic: its owner's, the Cluster's, and any with an adoption grant. */
function successorNamespaces({ cluster, name, owner }: Succession): readonly string[] {
  const { adoption } = tenancyOf(cluster);
  const granted = (cluster.spec.allowedNamespaces?.adoption ?? [])
    .flatMap(({ namespaces }) => namespaces)
    .filter((namespace) => mayBeAllowed(cluster, namespace) && isGranted(adoption, { namespace, topic: name }));
  return [owner.namespace, cluster.metadata.namespace ?? "", ...granted];
}

/**
 * False while the cache may lack a successor, as just after the operator's start, or while it is unknown whether a
 * successor's namespace is allowed. The topic is kept until then.
 */
export const areSuccessorsListed = (topics: Cache, succession: Succession): boolean =>
  successorNamespaces(succession).every(
    (namespace) => topics.isSyncedIn(namespace) && selectionFailure(succession.cluster, namespace) === null,
  );

/**
 * The Topics that may take over the topic when its owner is deleted. Unless the deletion is delayed, a re-created owner
 * is not a successor: deleting a Topic and applying it again empties the topic.
 *
 * @param claimants  Topics that request the topic's name.
 */
export function successorsAmong(claimants: readonly TopicResource[], succession: Succession): TopicResource[] {
  const { owner, isDelayed = false } = succession;
  const namespaces = successorNamespaces(succession);
  return claimants.filter(
    ({ metadata: { namespace = "", name, deletionTimestamp } }) =>
      deletionTimestamp === undefined &&
      namespaces.includes(namespace) &&
      (isDelayed || namespace !== owner.namespace || name !== owner.name),
  );
}

/** Tells a Topic that waits for the topic of `owner` what deleting that owner would do. */
export function conflictAdvice(topic: TopicResource, succession: Succession): Advice {
  if (successorsAmong([topic], succession).length > 0) {
    const text = "Delete that Topic to hand the topic over with its records, or delete this Topic to change nothing.";
    return { text, isSuccessor: true };
  }
  const text =
    `Namespace ${topic.metadata.namespace} may not adopt the topic, so deleting that Topic does not hand over its ` +
    "records. Choose another name, or ask an administrator to add it to the Cluster's spec.allowedNamespaces.adoption.";
  return { text, isSuccessor: false };
}
