import { shellCommand } from "#base/shell-command.ts";
import { LISTED_DELETIONS_MAX, type PendingDeletion } from "#contract/resource-owner.ts";
import type { TopicOwner } from "#contract/rows.ts";
import type { PendingDeletionsOverview } from "../../ports/cluster-overview.ts";
import { type KubernetesEvent, keyOfObject, objectKey } from "../../ports/kubernetes.ts";
import { millisecondsOf } from "../../resources/duration.ts";
import { timestamp } from "../../resources/timestamp.ts";
import { DEFAULT_TOPIC_DELETION_DELAY, type PendingTopicDeletions } from "../../resources/topic-deletion.ts";
import type { ClusterResource, TopicResource } from "../../specs/custom-resources.ts";

/* The delay between the deletion of a Topic and the deletion of its topic (docs/adr/0034). */

export const deletionDelayMsOf = ({ spec }: ClusterResource): number =>
  millisecondsOf(spec.topicDeletionDelay ?? DEFAULT_TOPIC_DELETION_DELAY);

const remedies = (cluster: ClusterResource, name: string): string =>
  `To keep topic ${name}, apply its Topic again, or another Topic with this spec.topicName. ` +
  `To delete it at once, run \`${shellCommand(["topics", "delete", "--cluster", keyOfObject(cluster)], [name])}\`.`;

/** It needs permissions only in the Topic's namespace. */
export const TENANT_REMEDY =
  "Without access to the Cluster, apply the Topic again with spec.skipDeletionDelay: true, wait for its condition " +
  "Reconciled, and delete it.";

export function scheduledEvent(
  cluster: ClusterResource,
  { name, owner, deadlineMs }: { name: string; owner: TopicOwner } & PendingDeletion,
): KubernetesEvent {
  const cause = `Topic ${objectKey(owner)} was deleted, so its topic will be deleted at ${timestamp(deadlineMs)}.`;
  return { type: "Warning", reason: "TopicDeletionScheduled", message: `${cause} ${remedies(cluster, name)}` };
}

export function pendingDeletionsFieldOf(
  cluster: ClusterResource,
  { count, topics }: PendingDeletionsOverview,
): { pendingTopicDeletions?: PendingTopicDeletions } {
  const [first] = topics;
  if (first === undefined) return {};
  return {
    pendingTopicDeletions: {
      count,
      topics: topics
        .slice(0, LISTED_DELETIONS_MAX)
        .map(({ name, resource, deadlineMs }) => ({ name, resource, deleteAt: timestamp(deadlineMs) })),
      message: remedies(cluster, count === 1 ? first.name : "NAME"),
    },
  };
}

/**
 * Advice for a Topic whose records one prune by Argo CD would delete; null for any other Topic. The label
 * app.kubernetes.io/instance is not evidence of Argo CD, because most Helm charts set it.
 */
export function pruneAdvice({ metadata, spec }: TopicResource, cluster: ClusterResource): string | null {
  const { annotations = {}, labels = {} } = metadata;
  const isTracked = "argocd.argoproj.io/tracking-id" in annotations || "argocd.argoproj.io/instance" in labels;
  const isSkipped = spec.skipDeletionDelay === true;
  if (!isTracked || spec.deletionPolicy === "Retain" || (deletionDelayMsOf(cluster) > 0 && !isSkipped)) return null;
  const options = (annotations["argocd.argoproj.io/sync-options"] ?? "").split(",").map((option) => option.trim());
  if (options.includes("Prune=false") || options.includes("Prune=confirm")) return null;
  const remedy = isSkipped ? "Remove spec.skipDeletionDelay" : "Raise the Cluster's spec.topicDeletionDelay";
  return (
    `If Argo CD prunes this Topic, as in a rename, its records are deleted within seconds. ${remedy}, or set this ` +
    "Topic's deletionPolicy: Retain."
  );
}
