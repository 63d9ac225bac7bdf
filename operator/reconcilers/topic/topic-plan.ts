import { assert } from "#base/assert.ts";
import type { AdminRequest } from "#contract/admin-calls.ts";
import { isSameShares } from "#contract/conditional-acls.ts";
import { isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import { withoutKeptKeys } from "#contract/kept-config.ts";
import { isSameOwner, isSameResource } from "#contract/resource-owner.ts";
import type { TopicOwner, TopicRow, TopicShares } from "#contract/rows.ts";
import type { ViolatedLimit, Violation } from "#contract/tenant-policy.ts";
import { NO_PARTITIONS, type PartitionHealth, type TopicOverview } from "../../ports/cluster-overview.ts";
import type { ClusterResource, TopicResource } from "../../specs/custom-resources.ts";
import { managedKeys, topicCreation, type TopicUpdate, topicUpdates, validConfig } from "../../specs/topic-requests.ts";
import { awaitsRacks } from "../cluster/plans/rack-plan.ts";
import { awaitsNodes } from "../cluster/plans/spread-plan.ts";
import { AWAITS_RESTORE, type ConflictAdvice, type ReferenceBlocker, referenceBlocker } from "../cluster-reference.ts";
import { holderOf, isBound, ownerOf } from "../ownership.ts";
import { deletionDelayMsOf } from "./deletion-delay.ts";
import { type ClaimBlocker, claimBlocker, sharingProblem } from "./topic-claim.ts";
import { conflictAdvice, successorsAmong } from "./topic-successors.ts";

export interface TopicObserved {
  readonly topic: TopicResource;
  /** Every Topic that requests this topic name in this Cluster, including this Topic. */
  readonly conflicts: readonly TopicResource[];
  readonly cluster: ClusterResource | null;
  /** Null while the cluster's controller is not active. */
  readonly status: (TopicOverview & { readonly lineage: string }) | null;
  /** The requests that exceed a limit of the namespace, by kind of request. */
  readonly violations: ReadonlyMap<string, Violation>;
  /** Errors of the requests that the controller last rejected, by kind of request. */
  readonly refusals: ReadonlyMap<string, string>;
}

/** Kinds of requests. `own` adopts a topic; `bind` updates what is stored about its present owner. */
type TopicAsk = "create" | "own" | "bind" | "delete";

export type TopicRequest =
  { readonly kind: "ask"; readonly key: TopicAsk; readonly request: AdminRequest } | TopicUpdate;

/** Why a Topic cannot be reconciled. */
export type BlockerReason =
  | ReferenceBlocker["reason"]
  | ClaimBlocker["reason"]
  | ViolatedLimit
  | "ReservedName"
  | "ControllerNotReady"
  | "WaitingForRestore"
  | "RacksPending"
  | "ReplacingPrevious"
  | "OwnedByAnother";

export interface TopicPlan {
  readonly requests: readonly TopicRequest[];
  readonly blocker: {
    readonly reason: BlockerReason;
    readonly message: string;
    readonly takesOverFrom?: string;
  } | null;
  readonly row: TopicRow | null;
  readonly partitions: PartitionHealth;
  /** Invalid configuration entries, one message each. */
  readonly problems: readonly string[];
  /** Why `spec.sharedWith` is not applied. */
  readonly sharingProblem: string | null;
}

export const topicNameOf = ({ metadata, spec }: TopicResource): string => spec.topicName ?? metadata.name;

export function planTopic(observed: TopicObserved): TopicPlan {
  const { topic, cluster, status } = observed;
  const name = topicNameOf(topic);
  const { row = null, partitions = NO_PARTITIONS } = status ?? {};
  const blocked = (reason: BlockerReason, message: string, requests: readonly TopicRequest[] = []): TopicPlan => ({
    requests,
    blocker: { reason, message },
    row: null,
    partitions: NO_PARTITIONS,
    problems: [],
    sharingProblem: null,
  });
  const adviceOn: ConflictAdvice = (conflict) => conflictAdvice(topic, { ...conflict, name });
  const referred = referenceBlocker(topic, { ...contendersOf(observed), name, cluster, adviceOn });
  if (referred !== null) return { ...blocked(referred.reason, referred.message), blocker: referred };
  assert(cluster !== null, "a resource without a Cluster has a blocker");
  if (isReservedTopic(name))
    return blocked("ReservedName", `A Topic cannot manage this topic: ${reservedTopicProblem(name)}.`);
  if (status === null) return blocked("ControllerNotReady", "The cluster's controller is not active.");
  if (status.awaitsRestore) return blocked("WaitingForRestore", AWAITS_RESTORE);
  const { lineage } = status;
  const foreign = row === null ? null : foreignOwner(observed, { cluster, row, lineage });
  if (foreign !== null) return blocked(foreign.reason, foreign.message, foreign.requests);
  const denied = claimBlocker(topic, { cluster, name, row, lineage });
  if (denied !== null) return blocked(denied.reason, denied.message);
  const { violations } = observed;
  const violation = violations.get("create") ?? violations.get("own");
  if (violation !== undefined) return blocked(violation.violatedLimit, violation.errorMessage);
  if (row === null && awaitsRacks(cluster, status.brokers)) {
    return blocked("RacksPending", "The topic is created when the racks of the cluster's brokers are known.");
  }
  if (row === null && awaitsNodes(cluster, status.brokers)) {
    return blocked(
      "RacksPending",
      "Brokers on more nodes are starting; the topic is created when they have registered.",
    );
  }
  const { problems } = validConfig(topic.spec);
  const owner = ownerOf(topic, lineage);
  const unshared = row && sharingProblem(topic, { cluster, row });
  const shares = unshared === null ? (topic.spec.sharedWith ?? {}) : {};
  const wanted: TopicRequest[] =
    row === null
      ? [{ kind: "ask", key: "create", request: topicCreation(topic.spec, { name, owner }) }]
      : upkeep(observed, { row, partitions, owner, shares });
  const requests = wanted.filter(({ key }) => !violations.has(key));
  return { requests, blocker: null, row, partitions, problems, sharingProblem: unshared };
}

/**
 * The Topics that compete for the topic name. A Topic that has no permission for the name must not block the others.
 * Permissions are known only while the controller is active.
 */
function contendersOf({ topic, conflicts, cluster, status }: TopicObserved): {
  conflicts: readonly TopicResource[];
  holder?: TopicResource | undefined;
} {
  if (cluster === null || status === null) return { conflicts: [] };
  const { row, lineage } = status;
  const claimed = { cluster, name: topicNameOf(topic), row, lineage };
  return {
    conflicts: conflicts.filter((one) => claimBlocker(one, claimed) === null),
    holder: holderOf(conflicts, row?.owner, lineage),
  };
}

/** The blocker for a topic that another Topic owns; null if this Topic may own the topic. */
function foreignOwner(
  { topic, conflicts }: TopicObserved,
  { cluster, row, lineage }: { cluster: ClusterResource; row: TopicRow; lineage: string },
): { reason: BlockerReason; message: string; requests: TopicRequest[] } | null {
  const { owner } = row;
  if (owner === undefined || owner.uid === topic.metadata.uid || !isBound(owner, lineage)) return null;
  if (conflicts.some(({ metadata }) => metadata.uid === owner.uid)) return null;
  // The operator has already confirmed that the owner was deleted.
  if (owner.pendingDeletion !== undefined) return null;
  const isPredecessor = owner.namespace === topic.metadata.namespace && owner.name === topic.metadata.name;
  if (!isPredecessor || successorsAmong(conflicts, { cluster, name: row.name, owner }).length > 0) {
    const message =
      `The topic is owned by Topic ${owner.namespace}/${owner.name}. The operator is checking whether that ` +
      "resource still exists.";
    return { reason: "OwnedByAnother", message, requests: [] };
  }
  if (owner.deletionPolicy === "Retain" || deletionDelayMsOf(cluster) > 0) return null;
  const request: AdminRequest = { kind: "deleteTopics", topics: [{ name: null, topicId: row.topicId }] };
  return {
    reason: "ReplacingPrevious",
    message: "An earlier Topic of this name had deletionPolicy: Delete; its topic is being deleted first.",
    requests: [{ kind: "ask", key: "delete", request }],
  };
}

interface Upkeep {
  readonly row: TopicRow;
  readonly partitions: PartitionHealth;
  readonly owner: TopicOwner;
  readonly shares: TopicShares;
}

function upkeep({ topic }: TopicObserved, { row, partitions, owner, shares }: Upkeep): TopicRequest[] {
  const ownership = { topicId: row.topicId, owner, managedKeys: managedKeys(topic.spec, row), shares };
  const requests: TopicRequest[] = [];
  if (
    !isSameOwner(row.owner, owner) ||
    !isSameShares(row.shares, shares) ||
    withoutKeptKeys(row, ownership.managedKeys) !== row
  ) {
    const key = row.owner?.uid === owner.uid ? "bind" : "own";
    requests.push({ kind: "ask", key, request: { kind: "ownTopics", topics: [ownership] } });
  }
  // Partitions, replicas and settings stay as they were restored until the topic serves.
  if (partitions.awaitingRestore.count > 0) return requests;
  // Which keys are kept is known only once the controller has stored the new owner.
  const resetsOmittedKeys = isSameResource(row.owner, owner) && row.owner?.pendingDeletion === undefined;
  const requester = { namespace: owner.namespace };
  return [
    ...requests,
    ...topicUpdates(topic.spec, { row, factors: partitions.factors }, { resetsOmittedKeys, requester }),
  ];
}
