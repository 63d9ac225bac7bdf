import { canEnter, canLeave } from "./constraints.ts";
import { assign, type BrokerDraft, type PartitionDraft, type TopicDraft } from "./layout.ts";
import type { Planning } from "./model.ts";
import { replicaAmount, type Search } from "./objective.ts";

/** How many movable replicas are examined for one that evens out the leaders too, of an unchanged partition. */
const CHOICES_MAX = 8;

interface Donor {
  readonly partitions: PartitionDraft[];
  /** Each search continues after the previous one, so that it does not examine the same unsuitable replicas first. */
  cursor: number;
  /** The brokers that may still accept one of the replicas; null before the first search. */
  receivers: BrokerDraft[] | null;
}

/**
 * Moves a topic's replicas from the brokers with the most to those with the fewest, while they differ by two or more.
 * Totals decide between equal brokers. No broker goes below `keptMin` replicas. Returns the number of changes.
 */
export function* evenTopicReplicas(search: Search, topic: TopicDraft, keptMin = 0): Planning<number> {
  const { layout, objective } = search;
  const donors = yield* donorsOf(search, topic);
  const remaining = [...donors.keys()];
  const amount = replicaAmount(topic.partitions[0]!, 1);
  /** The index of the best broker to gain (1) or lose (-1) a replica. */
  const choose = (brokers: readonly BrokerDraft[], sign: 1 | -1): number => {
    let best = 0;
    let bestCount = Infinity;
    let bestChange = Infinity;
    for (let index = 0; index < brokers.length; index++) {
      const count = sign * topic.replicasOn(brokers[index]!);
      if (count > bestCount) continue;
      const change = objective.change(brokers[index]!, amount, sign);
      if (count === bestCount && change >= bestChange) continue;
      best = index;
      bestCount = count;
      bestChange = change;
    }
    return best;
  };
  let changes = 0;
  while (remaining.length > 0) {
    if (layout.mustYield(2 * layout.available.length)) yield;
    const from = remaining[choose(remaining, -1)]!;
    const donor = donors.get(from)!;
    const countMax = topic.replicasOn(from) - 2;
    const isLower = (to: BrokerDraft): boolean => topic.replicasOn(to) <= countMax;
    if (topic.replicasOn(from) <= keptMin || !layout.available.some(isLower)) break;
    donor.receivers ??= layout.available.filter(isLower);
    for (;;) {
      const index = choose(donor.receivers, 1);
      const to = donor.receivers[index];
      if (to === undefined || !isLower(to)) {
        remaining.splice(remaining.indexOf(from), 1);
        break;
      }
      if (yield* moveOne(search, donor, { topic, from, to })) {
        changes++;
        break;
      }
      donor.receivers.splice(index, 1);
    }
  }
  return changes;
}

function* donorsOf({ layout, scope }: Search, topic: TopicDraft): Planning<Map<BrokerDraft, Donor>> {
  const donors = new Map<BrokerDraft, Donor>();
  const fewest = fewestOf(layout.available, (broker) => topic.replicasOn(broker));
  for (const partition of topic.partitions) {
    if (layout.mustYield(10)) yield;
    for (let at = 0; at < partition.replicas.length; at++) {
      const broker = partition.replicas[at]!;
      if (topic.replicasOn(broker) < fewest + 2 || !canLeave(scope, partition, at)) continue;
      const donor = donors.get(broker);
      if (donor === undefined) donors.set(broker, { partitions: [partition], cursor: 0, receivers: null });
      else donor.partitions.push(partition);
    }
  }
  return donors;
}

export function fewestOf(brokers: readonly BrokerDraft[], countOf: (broker: BrokerDraft) => number): number {
  let fewest = Infinity;
  for (let index = 0; index < brokers.length && fewest > 0; index++)
    fewest = Math.min(fewest, countOf(brokers[index]!));
  return fewest;
}

function* moveOne(
  search: Search,
  donor: Donor,
  { topic, from, to }: { topic: TopicDraft; from: BrokerDraft; to: BrokerDraft },
): Planning<boolean> {
  const { partitions } = donor;
  const share = topic.partitions.length / search.layout.available.length;
  const wantsLeader = topic.leadersOn(from) > share && topic.leadersOn(to) + 1 <= share;
  let chosen = -1;
  let leastDrawback = Infinity;
  for (let tried = 0, choices = 0; tried < partitions.length && choices < CHOICES_MAX; tried++) {
    if (search.layout.mustYield(4)) yield;
    const index = donor.cursor++ % partitions.length;
    const partition = partitions[index]!;
    const at = partition.replicas.indexOf(from);
    if (!canEnter(search, partition, at, to)) continue;
    choices++;
    const drawback =
      (search.objective.isHot(partition) ? 4 : 0) +
      ((at === 0) === wantsLeader ? 0 : 2) +
      (partition.cause === null ? 0 : 1);
    if (drawback >= leastDrawback) continue;
    chosen = index;
    leastDrawback = drawback;
    if (drawback === 0) break;
  }
  if (chosen < 0) return false;
  const partition = partitions[chosen]!;
  partitions[chosen] = partitions.at(-1)!;
  partitions.pop();
  assign(partition, partition.replicas.indexOf(from), to);
  partition.cause ??= "rebalance";
  return true;
}
