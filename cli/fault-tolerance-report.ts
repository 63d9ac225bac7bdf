import type { ControllerStatus } from "#contract/controller-status.ts";
import { clusterAdvice, type FragileTopic, fragileFactorOf } from "#contract/fault-tolerance.ts";

export function fragileTopicsOf({ topics, partitions }: ControllerStatus): FragileTopic[] {
  const byTopic = Map.groupBy(partitions, ({ topicId }) => topicId);
  return topics.flatMap(({ topicId, name }) => {
    const replicationFactor = fragileFactorOf(byTopic.get(topicId) ?? []);
    return replicationFactor === null ? [] : [{ topic: name, replicationFactor }];
  });
}

export function faultToleranceLines(status: ControllerStatus): string[] {
  const brokers = status.brokers.filter(({ isDraining }) => !isDraining).length;
  const advice = clusterAdvice(fragileTopicsOf(status), brokers);
  if (advice.length === 0) return [];
  return [
    "",
    ...advice,
    "To add replicas, set replicationFactor in the Topic, or see `tidemark reassign start --help`.",
  ];
}
