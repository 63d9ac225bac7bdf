import { type BrokerDraft, lowest, type PartitionDraft, promote, type TopicDraft } from "./layout.ts";
import type { Planning } from "./model.ts";
import { leaderAmount, type Search } from "./objective.ts";
import { fewestOf } from "./topic-replicas.ts";

/** The movable partitions of a topic by preferred leader. */
type Led = Map<BrokerDraft, Set<PartitionDraft>>;
/** For each broker that a search has reached, the partition whose leadership it can take; null for the start. */
type Reached = Map<BrokerDraft, PartitionDraft | null>;

/** How many more partitions a search examines for a better receiver after it has found one. */
const CHOICES_MAX = 16;

/**
 * Spreads a topic's preferred leaders as evenly as its replica sets allow, by reordering replicas. Where two brokers
 * share no partition, leadership shifts along a path of brokers. Returns the number of changes.
 */
export function* evenTopicLeaders(search: Search, topic: TopicDraft): Planning<number> {
  const { layout, objective } = search;
  const fewest = (): number => fewestOf(layout.available, (broker) => topic.leadersOn(broker));
  const donorMin = fewest() + 2;
  const isSmall = topic.partitions.length < layout.available.length;
  const leaders = isSmall ? topic.partitions.map(({ replicas }) => replicas[0]!) : layout.available;
  let donors = leaders.filter((broker) => broker.isAvailable && topic.leadersOn(broker) >= donorMin);
  if (donors.length === 0) return 0;
  const led: Led = new Map();
  for (const partition of topic.partitions) {
    if (partition.isMovable) enter(led, partition);
    if (layout.mustYield(10)) yield;
  }
  const amount = leaderAmount(topic.partitions[0]!);
  const compare = (a: BrokerDraft, b: BrokerDraft): number =>
    topic.leadersOn(a) - topic.leadersOn(b) || objective.change(a, amount, 1) - objective.change(b, amount, 1);
  for (let changes = 0; ;) {
    if (layout.mustYield(2 * layout.available.length)) yield;
    const from = lowest(donors, (a, b) => compare(b, a));
    if (from === undefined || topic.leadersOn(from) < fewest() + 2) return changes;
    const reached: Reached = new Map([[from, null]]);
    let to = lowest(yield* receivers(search, { led, reached, countMax: topic.leadersOn(from) - 2 }), compare);
    if (to === undefined) donors = donors.filter((broker) => !reached.has(broker));
    while (to !== undefined && to !== from) {
      const partition: PartitionDraft = reached.get(to)!;
      const previous = partition.replicas[0]!;
      led.get(previous)!.delete(partition);
      promote(partition, to);
      enter(led, partition);
      partition.cause ??= "rebalance";
      changes++;
      to = previous;
    }
  }
}

function enter(led: Led, partition: PartitionDraft): void {
  const leader = partition.replicas[0]!;
  led.set(leader, (led.get(leader) ?? new Set<PartitionDraft>()).add(partition));
}

/** The nearest brokers that lead at most `countMax` partitions, by a breadth-first search that extends `reached`. */
function* receivers(
  { layout }: Search,
  { led, reached, countMax }: { led: Led; reached: Reached; countMax: number },
): Planning<BrokerDraft[]> {
  const found: BrokerDraft[] = [];
  let choices = 0;
  for (const broker of reached.keys()) {
    for (const partition of led.get(broker) ?? []) {
      if (layout.mustYield(10)) yield;
      for (const follower of partition.replicas) {
        if (!follower.isAvailable || reached.has(follower)) continue;
        reached.set(follower, partition);
        if (partition.topic.leadersOn(follower) <= countMax) found.push(follower);
      }
      if (found.length > 0 && ++choices > CHOICES_MAX) break;
    }
    if (found.length > 0) break;
  }
  return found;
}
