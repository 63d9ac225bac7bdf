import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { PlacementBlock } from "#planner/model.ts";
import { forgetCap, insteadOfRaise, raisedCap } from "../backup/capped-replication.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { isReassigning } from "../reassignment.ts";
import { begin, resizePlan } from "../relocations.ts";
import { type State, topicByName } from "../state.ts";
import { drainConflict, stayingCount } from "../staying-brokers.ts";
import { limitProblem } from "../tenant-checks.ts";

const BLOCKS: Readonly<Record<PlacementBlock, string>> = {
  NoSpareBroker: "too few brokers are running. Start or replace the brokers that are down.",
  NoSpareNode: "every spare broker shares a node with another replica. Add a broker on another node.",
  NoDiskSpace: "no spare broker has enough disk space. Expand the disks, delete records, or add a broker.",
  PartitionLimit: "every spare broker is at its partition limit. Give the brokers more memory, or add a broker.",
};

/** A topic is to have another number of replicas. Partitions that have it already are left as they are. */
export function decideReplicationFactorRequested(
  state: State,
  event: Extract<Event, { kind: "replicationFactorRequested" }>,
): Decision {
  const { topic: name, replicationFactor, requester } = event.request;
  const answer = (errorCode: number, errorMessage: string | null, remaining: number): Decision["answer"] => {
    const response: AdminResponse = { kind: "setReplicationFactor", errorCode, errorMessage, remaining };
    return { kind: "admin", response };
  };
  const topic = topicByName(state, name);
  if (topic === null) {
    return decided([], answer(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, `Topic '${name}' does not exist.`, 0));
  }
  const violation = limitProblem(state, { namespace: requester?.namespace, topic, replicationFactor });
  if (violation !== null) {
    return decided([], { kind: "admin", response: { kind: "setReplicationFactor", ...violation, remaining: 0 } });
  }
  const stay = stayingCount(state);
  if (replicationFactor < 1 || replicationFactor > stay) {
    const problem =
      drainConflict(state, replicationFactor) ??
      `A replication factor of ${replicationFactor} cannot be reached with ${stay} broker(s).`;
    return decided([], answer(kafkaErrors.INVALID_REPLICATION_FACTOR, problem, 0));
  }
  const instead = event.isRaise === true ? insteadOfRaise(state, topic, replicationFactor) : null;
  if (instead !== null) return decided(instead, answer(kafkaErrors.NONE, null, 0));
  const plan = resizePlan(state, topic, replicationFactor, event.sizes);
  const changes = begin(state, plan, event.countMax);
  const onTheWay = (state.partitions.get(topic.topicId) ?? []).filter((row) => isReassigning(row)).length;
  const remaining = onTheWay + plan.relocations.length + plan.unplaced;
  if (plan.block !== undefined && remaining === plan.unplaced && event.isRaise !== true) {
    const problem = `${remaining} partition(s) cannot get ${replicationFactor} replicas: ${BLOCKS[plan.block]}`;
    return decided([], answer(kafkaErrors.INVALID_REPLICA_ASSIGNMENT, problem, remaining));
  }
  if (event.isRaise !== true) changes.push(...forgetCap(topic, replicationFactor));
  else if (remaining === 0) changes.push(...raisedCap(topic, replicationFactor));
  return decided(changes, answer(kafkaErrors.NONE, null, remaining));
}
