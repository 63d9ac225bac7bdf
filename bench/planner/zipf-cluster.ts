import type { BrokerId } from "#base/ids.ts";
import { below, type Random } from "#base/random.ts";
import type { PartitionLoad, PlannerBroker, PlannerPartition } from "#planner/model.ts";
import { placePartitions } from "#planner/placement.ts";
import { LEADERS, loadOf, REPLICAS, sumsOf, topicOf } from "#planner/testing/clusters.ts";

/**
 * Topics with three replicas, placed as new topics are. The topic of rank n has 1/n of the first topic's traffic.
 * Retention differs by up to four times between topics, and traffic by up to three times within a topic.
 */
export function zipfPartitions(
  random: Random,
  brokers: readonly PlannerBroker[],
  partitionCounts: readonly number[],
): PlannerPartition[] {
  const model = {
    brokers,
    partitions: [],
    replicas: new Map<BrokerId, number>(),
    leaders: new Map<BrokerId, number>(),
  };
  const ranks = partitionCounts.map((_, index) => index + 1);
  return partitionCounts.flatMap((partitionCount, start) => {
    const [rank] = ranks.splice(below(random, ranks.length), 1);
    const retentionSeconds = 3600 * (1 + below(random, 4));
    const load = (): PartitionLoad => {
      const produced = Math.round((1e6 * brokers.length * (0.5 + random.next())) / rank! / partitionCount);
      return loadOf(produced * retentionSeconds, produced);
    };
    const topic = topicOf(`t${start}`, placePartitions(model, { partitionCount, replicationFactor: 3, start }), load);
    sumsOf(topic, REPLICAS, model.replicas);
    sumsOf(topic, LEADERS, model.leaders);
    return topic;
  });
}
