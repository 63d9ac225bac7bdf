import { type BrokerId, brokerId } from "../../base/ids.ts";
import type { ClusterModel, PartitionLoad, Plan, PlannerBroker, PlannerPartition, TopicModel } from "../model.ts";

export const brokersOf = (
  count: number,
  detail: (id: number) => Partial<PlannerBroker> = () => ({}),
): PlannerBroker[] =>
  Array.from({ length: count }, (_, id) => ({ id: brokerId(id), rack: null, state: "available", ...detail(id) }));

/** The load of a partition with three replicas and one consumer. */
export const loadOf = (sizeBytes: number, producedPerSecond = 0): PartitionLoad => ({
  sizeBytes,
  copyBytes: sizeBytes,
  leaderBytesPerSecond: 4 * producedPerSecond,
  followerBytesPerSecond: producedPerSecond,
});

export const topicOf = (
  topic: string,
  assignments: readonly (readonly number[])[],
  load: (partition: number) => PartitionLoad | undefined = () => undefined,
): PlannerPartition[] =>
  assignments.map((ids, partition) => ({ topic, partition, replicas: ids.map(brokerId), load: load(partition) }));

/** The sum of a value over each broker's replicas. `at` is 0 for a preferred leader. */
export function sumsOf(
  partitions: readonly PlannerPartition[],
  value: (partition: PlannerPartition, at: number) => number,
  sums = new Map<BrokerId, number>(),
): Map<BrokerId, number> {
  for (const one of partitions)
    for (const [at, id] of one.replicas.entries()) sums.set(id, (sums.get(id) ?? 0) + value(one, at));
  return sums;
}

export const REPLICAS = (): number => 1;
export const LEADERS = (_: PlannerPartition, at: number): number => Number(at === 0);
export const SIZE = ({ load }: PlannerPartition): number => load?.sizeBytes ?? 0;
export const TRAFFIC = ({ load }: PlannerPartition, at: number): number =>
  (at === 0 ? load?.leaderBytesPerSecond : load?.followerBytesPerSecond) ?? 0;

/** `sumsOf` for the available brokers. */
export function totalsOf({ brokers, partitions }: ClusterModel, value: typeof LEADERS): number[] {
  const sums = sumsOf(partitions, value);
  return brokers.filter(({ state }) => state === "available").map(({ id }) => sums.get(id) ?? 0);
}

export const rangeOf = (values: readonly number[]): number => Math.max(...values) - Math.min(...values);

export const topicModelOf = ({ brokers, partitions }: ClusterModel, topic: string): TopicModel => ({
  brokers,
  partitions: partitions.filter((one) => one.topic === topic),
  replicas: sumsOf(partitions, REPLICAS),
  leaders: sumsOf(partitions, LEADERS),
});

/** The cluster after all moves of a plan. */
export function applied(model: ClusterModel, { moves }: Plan): ClusterModel {
  const targets = new Map(moves.map(({ partition, target }) => [partition, target]));
  const partitions = model.partitions.map((one) => ({ ...one, replicas: targets.get(one) ?? one.replicas }));
  const [before, after] = [sumsOf(model.partitions, SIZE), sumsOf(partitions, SIZE)];
  const brokers = model.brokers.map(({ disk, ...broker }) => ({
    ...broker,
    disk: disk && { ...disk, usedBytes: disk.usedBytes + (after.get(broker.id) ?? 0) - (before.get(broker.id) ?? 0) },
  }));
  return { brokers, partitions };
}
