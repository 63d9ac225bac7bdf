import { canEnter, canLeave } from "./constraints.ts";
import { assign, type BrokerDraft, lowest, type PartitionDraft, type TopicDraft } from "./layout.ts";
import { runAtOnce } from "../base/time-slices.ts";
import type { Search } from "./objective.ts";
import { evenTopicReplicas } from "./topic-replicas.ts";

/** The search does not yield, so it reads only the last partitions of a large topic. */
const PARTITIONS_MAX = 1000;

type Hop = { readonly partition: PartitionDraft; readonly at: number; readonly to: BrokerDraft };

/**
 * Evens out a topic whose replicas in the scope are free to move, because none has been copied yet. Where no replica
 * can move directly, replicas shift along a path of brokers.
 */
export function evenAlongPaths(search: Search, topic: TopicDraft): void {
  const { available } = search.layout;
  runAtOnce(evenTopicReplicas(search, topic));
  for (let donors = available; donors.length > 0;) {
    const from = lowest(donors, (a, b) => topic.replicasOn(b) - topic.replicasOn(a))!;
    const isLower = (broker: BrokerDraft): boolean => topic.replicasOn(broker) <= topic.replicasOn(from) - 2;
    if (!available.some(isLower)) return;
    const paths = new Map<BrokerDraft, readonly Hop[]>([[from, []]]);
    const path = shortestPath(search, topic, paths, isLower);
    if (path === null) donors = donors.filter((broker) => !paths.has(broker));
    else for (const { partition, at, to } of path) assign(partition, at, to);
  }
}

/** A breadth-first search that extends `paths`. A path changes each partition at most once. */
function shortestPath(
  search: Search,
  topic: TopicDraft,
  paths: Map<BrokerDraft, readonly Hop[]>,
  isEnd: (broker: BrokerDraft) => boolean,
): readonly Hop[] | null {
  const unreached = new Set(search.layout.available.filter((broker) => !paths.has(broker)));
  const partitions = topic.partitions.slice(-PARTITIONS_MAX);
  for (const [broker, path] of paths) {
    for (const partition of partitions) {
      const at = partition.replicas.indexOf(broker);
      if (at < 0 || !canLeave(search.scope, partition, at) || path.some((hop) => hop.partition === partition)) continue;
      for (const to of unreached) {
        if (!canEnter(search, partition, at, to)) continue;
        paths.set(to, [...path, { partition, at, to }]);
        if (isEnd(to)) return paths.get(to)!;
        unreached.delete(to);
      }
    }
  }
  return null;
}
