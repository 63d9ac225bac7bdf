import type { TopicRow } from "#contract/rows.ts";
import type { PendingDeletionsOverview } from "../ports/cluster-overview.ts";
import { objectKey } from "../ports/kubernetes.ts";

/** Each of them has a series in the metrics. */
const TOPICS_MAX = 1000;

export function pendingDeletionsOf(rows: Iterable<TopicRow>): PendingDeletionsOverview {
  const topics: PendingDeletionsOverview["topics"][number][] = [];
  for (const { name, owner, partitionCount } of rows) {
    if (owner?.pendingDeletion === undefined) continue;
    topics.push({ name, resource: objectKey(owner), partitionCount, ...owner.pendingDeletion });
  }
  topics.sort((a, b) => a.deadlineMs - b.deadlineMs || (a.name < b.name ? -1 : 1));
  return { count: topics.length, topics: topics.slice(0, TOPICS_MAX) };
}
