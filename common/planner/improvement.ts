import { ALL_REPLICAS, NEW_REPLICAS, NO_REPLICAS } from "./constraints.ts";
import { relieveDisks, restoreSpread } from "./destinations.ts";
import { exchange } from "./exchanges.ts";
import type { Layout, PartitionDraft, TopicDraft } from "./layout.ts";
import type { PlannerPartition, Planning } from "./model.ts";
import type { Search } from "./objective.ts";
import { evenTopicLeaders } from "./topic-leaders.ts";
import { evenTopicReplicas } from "./topic-replicas.ts";
import { evenTotals } from "./totals.ts";

/** Fine balancing needs many passes, so it uses a sample. All partitions take part in removing large differences. */
const SAMPLE_MAX = 2000;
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

/** Returns its number of changes. */
type Pass = () => Planning<number>;

/** Repeats passes until none changes anything. The `rare` passes run only after the others have found no change. */
export function* settle(passes: readonly Pass[], rare: readonly Pass[] = []): Planning<number> {
  for (let total = 0; ;) {
    for (let next = 0, unchanged = 0; unchanged < passes.length; next++) {
      const changes = yield* passes[next % passes.length]!();
      unchanged = changes === 0 ? unchanged + 1 : 0;
      total += changes;
    }
    const settled = total;
    for (const pass of rare) total += yield* pass();
    if (total === settled) return total;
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
  const sample = sampleOf(partitions);
  const kinds = scope === NO_REPLICAS ? (["leaders"] as const) : (["leaders", "replicas"] as const);
  const rules: Pass[] = [() => restoreSpread(search, partitions), () => relieveDisks(search, partitions)];
  const even: Pass = () => evenTopics(search, topics);
  const fine = (isDirect: boolean): Pass[] =>
    kinds.map((of) => () => evenTotals(search, sample, { of, isDirect, isCoarse: false }));
  const coarse = (isDirect: boolean): Pass[] =>
    sample === partitions
      ? []
      : kinds.map((of) => () => evenTotals(search, partitions, { of, isDirect, isCoarse: true }));
  const pairs = kinds.map(
    (of) => () => exchange(of === "leaders" ? { ...search, scope: NO_REPLICAS } : search, sample),
  );
  // It saves a few copies, which is not worth another pass over a large cluster.
  const surplus: Pass[] = scope === ALL_REPLICAS && sample === partitions ? [() => moveSurplus(search, topics)] : [];
  const refine: Pass = () => settle(fine(false), pairs);
  let changes = 0;
  for (const pass of [...rules, ...surplus, even, ...coarse(true)]) changes += yield* pass();
  // Leadership first, because it copies nothing.
  for (const [kind, pass] of fine(true).entries()) changes += (yield* pass()) + (yield* settle([pairs[kind]!]));
  return changes + (yield* settle([...coarse(false), refine], [...rules, even]));
}

/** The heaviest partitions, and some of all weights. It does not depend on the assignments. */
function sampleOf(partitions: readonly PartitionDraft[]): readonly PartitionDraft[] {
  if (partitions.length <= SAMPLE_MAX) return partitions;
  const heaviest = SAMPLE_MAX / 4;
  const stride = (partitions.length - heaviest) / (SAMPLE_MAX - heaviest);
  // The offset within a stride varies, because assignments repeat periodically.
  const indexOf = (at: number): number =>
    heaviest + Math.floor((at - heaviest) * stride) + Math.floor(((at * Math.SQRT2) % 1) * Math.floor(stride));
  return Array.from({ length: SAMPLE_MAX }, (_, at) => partitions[at < heaviest ? at : indexOf(at)]!);
}

/**
 * Moves the replicas beyond a broker's rounded-up share of a topic. These moves are unavoidable, so they precede those
 * for which the totals choose a broker. Otherwise a broker could give too many replicas, and need others in return.
 */
function* moveSurplus(search: Search, topics: Iterable<TopicDraft>): Planning<number> {
  let changes = 0;
  for (const topic of topics) {
    const count = topic.partitions.reduce((sum, { replicas }) => sum + replicas.length, 0);
    changes += yield* evenTopicReplicas(search, topic, Math.ceil(count / search.layout.available.length));
  }
  return changes;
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
