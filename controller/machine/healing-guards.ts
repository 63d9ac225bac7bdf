import { changesAssignment } from "#contract/assignments.ts";
import { isExcludedTopic, type MoveOptions } from "#contract/balancing.ts";
import { saturated } from "#contract/config-text.ts";
import { brokerValue } from "#contract/config-values.ts";
import { type HealingBlock, REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { hasLeader, isAlive, type State, topicLayers } from "./state.ts";

/* When healing must not start. The planner checks nodes, disk space and the partition limit of the target. */

/** The effective `replica.reassign.after.ms`, or why healing is off. */
export function reassignAfterMs(state: State): number | "Disabled" | "NotOptedIn" {
  const layers = topicLayers(state);
  const isSet = REASSIGN_AFTER_KEY in layers.cluster || REASSIGN_AFTER_KEY in layers.static;
  if (!isSet && state.history.healsByDefault !== true) return "NotOptedIn";
  const afterMs = saturated(brokerValue(REASSIGN_AFTER_KEY, layers));
  return afterMs < 0 ? "Disabled" : afterMs;
}

export function clusterGuard(state: State): HealingBlock | null {
  const afterMs = reassignAfterMs(state);
  if (typeof afterMs === "string") return afterMs;
  if (state.restore !== null && state.restore.phase !== "done") return "RestoreInProgress";
  if (areTooManyDown(state)) return "TooManyBrokersDown";
  return null;
}

/** An outage of this size is more likely a network partition, and its copies would overload the remaining brokers. */
function areTooManyDown(state: State): boolean {
  const { replicas, removing } = state.holdings;
  // Reassignments must not lift the guard, so a broker that is losing all its replicas counts only if it is down.
  const down = new Set([...replicas.keys(), ...removing.keys()].filter((broker) => !isAlive(state, broker)));
  return down.size >= [...replicas.keys()].filter((broker) => isAlive(state, broker)).length;
}

export function partitionGuard(state: State, row: PartitionRow): HealingBlock | null {
  if (!hasLeader(row)) return "NoLeader";
  if (state.topics.get(row.topicId)?.restore !== undefined) return "RestoreInProgress";
  if (changesAssignment(row) && row.moveCause === undefined) return "ReassignmentInProgress";
  return null;
}

export function optionsGuard(options: MoveOptions, topic: TopicRow): HealingBlock | null {
  if (options.isPaused) return "Paused";
  if (isExcludedTopic(options.balancing, topic.name)) return "TopicExcluded";
  return null;
}
