import { type HealingBlock, type HealingStatus, REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { Planning } from "#planner/model.ts";
import { isAlive, type State } from "../machine/state.ts";
import { type Blocked, ROWS_PER_STEP } from "./due-replicas.ts";

const ENABLE = `Set the cluster config ${REASSIGN_AFTER_KEY} (in a Cluster's spec.config), for example to 600000.`;

const ADVICE: Readonly<Record<HealingBlock, string>> = {
  Disabled: `${REASSIGN_AFTER_KEY} is -1. ${ENABLE}`,
  NotOptedIn: `healing is off by default if an earlier release created the cluster or lost its metadata. ${ENABLE}`,
  Paused: "the Cluster is paused. Resume the Cluster.",
  RestoreInProgress: "a restore is in progress. Wait for the restore to complete, or start the broker again.",
  TooManyBrokersDown: "half or more of the brokers that hold replicas are down. Start or replace those brokers.",
  NoLeader: "there is no leader to copy from. Start a broker that was in sync.",
  RecordsDamaged:
    "the leader has damaged records, and no available replica has an intact copy. Start the broker that is down. If " +
    "it will not return or is damaged too, `tidemark topics show` prints the command that skips the records.",
  NoSpareBroker: "every available broker already has a replica. Add a broker, or replace the broker that is down.",
  NoSpareNode: "every spare broker shares a node with another replica. Add a broker on another node.",
  NoDiskSpace: "no spare broker has enough disk space. Enlarge the volumes, or add a broker.",
  PartitionLimit: "every spare broker is at its partition limit. Give the brokers more memory, or add a broker.",
  PlanningFailed: "the planner has failed. Report the error in the controller's log, and reassign the partitions.",
  TopicExcluded: "the topic is in spec.balancing.excludedTopics. Remove it from the list, or reassign its partitions.",
  ReassignmentInProgress:
    "an administrator's reassignment is in progress. Cancel the reassignment, or change its target to live brokers.",
};

/** Omits partitions whose brokers are all up: they are catching up, and need no administrator. */
export function* blockedStatus(state: State, blocked: readonly Blocked[]): Planning<HealingStatus["blocked"]> {
  const counts = new Map<HealingBlock, number>();
  for (const [index, { row, reason }] of blocked.entries()) {
    if (index % ROWS_PER_STEP === 0) yield;
    if (row.replicas.every((broker) => isAlive(state, broker))) continue;
    counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  // Messages name no topic, because clients without access to the topic can read them.
  return [...counts].map(([reason, partitions]) => {
    const subject = partitions === 1 ? "1 partition" : `${partitions} partitions`;
    return { reason, partitions, message: `Replicas of ${subject} are not re-created: ${ADVICE[reason]}` };
  });
}
