import { ALL_REPLICAS, NEW_REPLICAS, NO_REPLICAS } from "./constraints.ts";
import { relieveDisks, restoreSpread } from "./destinations.ts";
import { exchange } from "./exchanges.ts";
import type { Layout, PartitionDraft, TopicDraft } from "./layout.ts";
import type { PlannerPartition, Planning } from "./model.ts";
import type { Search } from "./objective.ts";
import { evenTopicLeaders } from "./topic-leaders.ts";
import { evenTopicReplicas } from "./topic-replicas.ts";
import { evenTotals } from "./totals.ts";

const BUCKETS_PER_DOUBLING = 8;
const BUCKETS = 40 * BUCKETS_PER_DOUBLING;

/** The movable partitions by their share of all sizes and traffic. Unlike `sort`, a bucket sort can yield. */
export function* heaviestFirst<P extends PlannerPartition>(layout: Layout<P>): Planning<PartitionDraft<P>[]> {
  let traffic = 1;
  for (const { load } of layout.partitions) {
    traffic += load.leaderBytesPerSecond;
    if (layout.mustYield(2)) yield;
  }
  const buckets = Array.from({ length: BUCKETS }, (): PartitionDraft<P>[] => []);
  for (const partition of layout.partitions) {
    if (layout.mustYield(5)) yield;
    if (!partition.isMovable) continue;
    const share =
      (partition.load.sizeBytes / (layout.dataBytes + 1) + partition.load.leaderBytesPerSecond / traffic) / 2;
    buckets[Math.min(BUCKETS - 1, Math.floor(-Math.log2(share) * BUCKETS_PER_DOUBLING))]!.push(partition);
  }
  return ([] as PartitionDraft<P>[]).concat(...buckets);
}

export function* hotPartitions<P extends PlannerPartition>(
  layout: Layout<P>,
  { objective }: Search,
): Planning<PartitionDraft<P>[]> {
  const hot: PartitionDraft<P>[] = [];
  for (const partition of objective.hasTraffic ? layout.partitions : []) {
    if (objective.isHot(partition) && partition.replicas[0]!.isAvailable) hot.push(partition);
    if (layout.mustYield(2)) yield;
  }
  return hot;
}

/** Repeats a pass until it changes nothing. Returns the number of changes. */
export function* repeat(pass: () => Planning<number>): Planning<number> {
  for (let total = 0; ; ) {
    const changes = yield* pass();
    if (changes === 0) return total;
    total += changes;
  }
}

/**
 * Applies the planner's priorities until none finds a change, so that planning again moves nothing. Every change
 * improves one priority and worsens no earlier one, so the search ends.
 */
export function* improve(base: Search, partitions: readonly PartitionDraft[]): Planning<number> {
  const { layout, scope } = base;
  const search = { ...base, hot: yield* hotPartitions(layout, base) };
  const topics = new Set<TopicDraft>();
  for (const { topic } of partitions) {
    if (topic.partitions.length > 1) topics.add(topic);
    if (layout.mustYield(5)) yield;
  }
  const passes: (() => Planning<number>)[] = [
    () => restoreSpread(search, partitions),
    () => relieveDisks(search, partitions),
    () => evenTopics(search, topics),
    () => evenTotals(search, partitions, { of: "leaders", isDirect }),
    () => repeat(() => exchange({ ...search, scope: NO_REPLICAS }, partitions)),
    () => evenTotals(search, scope === NO_REPLICAS ? [] : partitions, { of: "replicas", isDirect }),
    () => repeat(() => exchange(search, scope === NO_REPLICAS ? [] : partitions)),
  ];
  let isDirect = true;
  let total = 0;
  for (const pass of passes) total += yield* pass();
  isDirect = false;
  for (let next = 0, unchanged = 0; unchanged < passes.length; next++) {
    const changes = yield* passes[next % passes.length]!();
    unchanged = changes === 0 ? unchanged + 1 : 0;
    total += changes;
  }
  return total;
}

function* evenTopics(search: Search, topics: Iterable<TopicDraft>): Planning<number> {
  const redirecting = { ...search, scope: NEW_REPLICAS };
  let changes = 0;
  for (const topic of topics) {
    if (search.scope === ALL_REPLICAS) changes += yield* evenTopicReplicas(redirecting, topic);
    changes += yield* evenTopicReplicas(search, topic);
    changes += yield* evenTopicLeaders(search, topic);
    if (search.layout.mustYield(50)) yield;
  }
  return changes;
}
