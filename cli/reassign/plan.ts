import { brokerId } from "#base/ids.ts";
import { runAtOnce } from "#base/time-slices.ts";
import type { PreviewedMove as Move } from "#contract/move-preview.ts";
import { planBalance } from "#planner/balance.ts";
import type { PlannerBroker, PlannerPartition } from "#planner/model.ts";
import type { Assigned, Candidate } from "../../client/admin/reassign-admin.ts";
import { type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";

export interface PlanInput {
  readonly partitions: readonly Assigned[];
  /** Where replicas may go. */
  readonly candidates: readonly Candidate[];
  /** Brokers that keep what they have and are given nothing: those that are away now. */
  readonly kept: readonly Candidate[];
  /** Partitions that stay where they are, and count as load. */
  readonly others: readonly Assigned[];
}

/**
 * Plans in this process, for a cluster whose controller cannot, such as Apache Kafka. The Kafka
 * protocol reports racks and sizes, but neither nodes nor traffic.
 * @returns only the partitions that change.
 */
export function plan({ partitions, candidates, kept, others }: PlanInput): Move[] {
  const broker =
    (state: PlannerBroker["state"]) =>
    ({ id, rack }: Candidate): PlannerBroker => ({ id: brokerId(id), rack, state });
  const { moves } = runAtOnce(
    planBalance({
      brokers: [...candidates.map(broker("available")), ...kept.map(broker("unavailable"))],
      partitions: [...partitions.map(modelled), ...others.map((one) => ({ ...modelled(one), isImmovable: true }))],
    }),
  );
  return moves.map(({ partition: { topic, partition, replicas: from }, target: to, copyBytes }) => ({
    topic,
    partition,
    from,
    to,
    copyBytes,
  }));
}

const modelled = ({ topic, partition, replicas, sizeBytes }: Assigned): PlannerPartition => ({
  topic,
  partition,
  replicas: replicas.map(brokerId),
  load:
    sizeBytes === null
      ? undefined
      : { sizeBytes, copyBytes: sizeBytes, leaderBytesPerSecond: 0, followerBytesPerSecond: 0 },
});

/** A partition with more replicas than there are brokers that may hold them. */
export const unplaceable = ({ partitions, candidates, kept }: PlanInput): Assigned | undefined =>
  partitions.find(
    ({ replicas }) => replicas.length > candidates.length + kept.filter(({ id }) => replicas.includes(id)).length,
  );

/** What all moves together copy; null when that of one is not known. */
export function copyBytesOf(moves: readonly Move[]): number | null {
  let sum = 0;
  for (const { copyBytes } of moves) {
    if (copyBytes === null) return null;
    sum += copyBytes;
  }
  return sum;
}

/** Partitions of `all` that are not in `chosen`. */
export function without<P extends TopicPartition>(all: readonly P[], chosen: readonly TopicPartition[]): P[] {
  const keys = new Set(chosen.map(topicPartitionKey));
  return all.filter((one) => !keys.has(topicPartitionKey(one)));
}
