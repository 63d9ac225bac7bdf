import { isCoordinatorTopic, newCoordinatorTopic } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import { FULL_FACTOR, MIN_ISR_KEY } from "#contract/size-defaults.ts";
import type { Change } from "./changes.ts";
import { targetOf } from "./reassignment.ts";
import { clusterConfigOf, type State } from "./state.ts";

/**
 * A broker joins the cluster: marks the internal topics that have fewer replicas than they would be created with now.
 * `ReplicationRaises` adds the replicas. Only growth sets the mark, so that an administrator can lower the replication
 * factor before a scale-down.
 */
export function internalTopicsAfterGrowth(state: State): Change[] {
  const internal = [...state.topics.values()].filter(({ name }) => isCoordinatorTopic(name));
  return internal.flatMap((topic) => markedForRaise(state, topic));
}

function markedForRaise(state: State, topic: TopicRow): Change[] {
  const { replicationFactor: wanted, config } = newCoordinatorTopic(topic.name, clusterConfigOf(state));
  const rows = state.partitions.get(topic.topicId) ?? [];
  const reached = rows.reduce((least, row) => Math.min(least, targetOf(row).length), wanted);
  if ((topic.cappedReplication?.wanted ?? reached) >= wanted) return [];
  // Below three replicas the topic was created with 1, which an explicit 1 cannot be told from.
  const isDefault = reached < FULL_FACTOR && topic.config[MIN_ISR_KEY] === "1";
  const minIsr = isDefault ? config[MIN_ISR_KEY] : topic.cappedReplication?.minIsr;
  const cappedReplication = { wanted, reached, ...(minIsr === undefined ? {} : { minIsr }) };
  return [{ kind: "topic", row: { ...topic, cappedReplication } }];
}
