import { assert } from "../base/assert.ts";
import type { BrokerId } from "../base/ids.ts";
import { crowdingAt, isBelowLimit } from "./constraints.ts";
import { assign, type BrokerDraft, type Layout, type PartitionDraft, topicLayoutOf } from "./layout.ts";
import type { TopicModel } from "./model.ts";
import { searchOf } from "./objective.ts";
import { evenAlongPaths } from "./replica-paths.ts";

export interface NewPartitions {
  readonly partitionCount: number;
  readonly replicationFactor: number;
  /** ≥ 0; where the rotation between equal brokers starts. */
  readonly start: number;
}

/**
 * Chooses the replicas of a topic's new partitions, the preferred leader first. The second replicas of each leader's
 * partitions are those that would even out the topic if that leader failed. Brokers that are not available get
 * replicas only when the others do not suffice.
 */
export function placePartitions(model: TopicModel, wanted: NewPartitions): BrokerId[][] {
  const { partitionCount, replicationFactor, start } = wanted;
  assert(replicationFactor <= model.brokers.length, "placement is requested only with enough brokers");
  if (partitionCount === 0) return [];
  const layout = topicLayoutOf(model);
  const placement = new Placement(layout, replicationFactor);
  const topic = model.partitions[0]?.topic ?? "";
  const added = Array.from({ length: partitionCount }, (_, partition) =>
    layout.add({ topic, partition, replicas: [] }),
  );
  for (let at = 0; at < replicationFactor; at++) {
    for (const [index, partition] of added.entries()) placement.extend(partition, start + index);
  }
  // The last choices can be forced. Second replicas are corrected only if the later ones do not suffice.
  for (const first of layout.partitions.length > 1 ? [2, 1] : []) {
    const search = searchOf(layout, { mayLeave: (_, at) => at >= first, mayEnter: () => true });
    evenAlongPaths(search, added[0]!.topic);
  }
  return added.map(({ replicas }) => replicas.map(({ id }) => id));
}

/** Combines two ranks into one number. Counts are below 2 ** 20. */
const ranked = (major: number, minor: number): number => major * 2 ** 20 + minor;

class Placement {
  readonly #brokers: readonly BrokerDraft[];
  /** If every broker gets every partition, there is no replica set to choose, and followers simply rotate. */
  readonly #rotationRanks: readonly number[] | null;
  /** By leader, then by broker index: the partitions that have the broker as their second or as a later replica. */
  readonly #successors = new Map<BrokerDraft, number[]>();
  readonly #followers = new Map<BrokerDraft, number[]>();

  constructor({ brokers, partitions }: Layout, replicationFactor: number) {
    this.#brokers = brokers;
    this.#rotationRanks = replicationFactor === brokers.length ? brokers.map(({ replicas }) => replicas) : null;
    for (const partition of partitions) {
      partition.isMovable = false;
      for (const [at, { index }] of partition.replicas.entries()) if (at > 0) this.#shared(partition, at)[index]!++;
    }
  }

  /** Adds the next replica. */
  extend(partition: PartitionDraft, turn: number): void {
    const brokers = this.#brokers;
    const { topic, replicas } = partition;
    const at = replicas.length;
    const shared = at === 0 ? [] : this.#shared(partition, at);
    let best: BrokerDraft | null = null;
    let [bestSafety, bestEvenness, bestTotal] = [Infinity, Infinity, Infinity];
    for (let offset = 0; offset < brokers.length; offset++) {
      const to = brokers[(turn + offset) % brokers.length]!;
      const lack = isBelowLimit(to) ? Number(to.source.isDiskShort === true) : 2;
      const safety = (to.isAvailable ? 0 : 2 ** 40) + 4 * crowdingAt(partition, at, to) + lack;
      if (safety > bestSafety) continue;
      let evenness = 0;
      let total = to.replicas;
      if (at === 0) {
        evenness = ranked(topic.leadersOn(to), topic.replicasOn(to));
        total = ranked(to.leaders, to.replicas);
      } else if (this.#rotationRanks !== null) total = this.#rotationRanks[to.index]!;
      else if (at === 1) evenness = ranked(topic.leadersOn(to) + shared[to.index]!, topic.replicasOn(to));
      else {
        evenness = topic.replicasOn(to);
        total = ranked(to.replicas, shared[to.index]!);
      }
      if ((safety - bestSafety || evenness - bestEvenness || total - bestTotal) >= 0 || replicas.includes(to)) continue;
      best = to;
      bestSafety = safety;
      bestEvenness = evenness;
      bestTotal = total;
    }
    assert(best !== null, "there are at least as many brokers as replicas");
    assign(partition, at, best);
    if (at > 0) shared[best.index]!++;
  }

  #shared({ replicas }: PartitionDraft, at: number): number[] {
    const byLeader = at === 1 ? this.#successors : this.#followers;
    const leader = replicas[0]!;
    if (!byLeader.has(leader)) byLeader.set(leader, new Array<number>(this.#brokers.length + 1).fill(0));
    return byLeader.get(leader)!;
  }
}
