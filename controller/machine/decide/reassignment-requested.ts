import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { isSameList } from "#contract/packed-partitions.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf } from "#contract/throttles.ts";
import type { Change } from "../changes.ts";
import { CopyLedger } from "../copy-ledger.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { isReassigning, originalOf, targetOf } from "../reassignment.ts";
import { retargeted } from "../retargeting.ts";
import { partitionByName, type State } from "../state.ts";
import { drainConflict, unassignableBroker } from "../staying-brokers.ts";

type Asked = Extract<AdminRequest, { kind: "alterReassignments" }>["partitions"][number];
type Answered = Extract<AdminResponse, { kind: "alterReassignments" }>["partitions"][number];
type Problem = { readonly errorCode: number; readonly errorMessage: string };

/** Partitions get another target assignment, or go back to the one they had; each by itself. */
export function decideReassignmentRequested(
  state: State,
  event: Extract<Event, { kind: "reassignmentRequested" }>,
): Decision {
  const { partitions: all, ...options } = event.request;
  const changes: Change[] = [];
  const done = new Set<PartitionRow>();
  const ledger = new CopyLedger(state, event.sizes);
  const expectMove = (asked: Asked, sign: 1 | -1): void => {
    const row = partitionByName(state, asked);
    if (row !== null) ledger.expect(row, asked.replicas ?? originalOf(row), sign);
  };
  for (const asked of all) expectMove(asked, 1);
  const partitions = all.map((asked): Answered => {
    const { topic, partition } = asked;
    const row = partitionByName(state, asked);
    expectMove(asked, -1);
    if (row !== null && done.has(row)) {
      return {
        topic,
        partition,
        errorCode: kafkaErrors.INVALID_REQUEST,
        errorMessage: "The partition appears more than once in the request.",
      };
    }
    const next = row === null ? UNKNOWN : aimed(state, row, { ...options, replicas: asked.replicas });
    if ("errorCode" in next) return { topic, partition, ...next };
    const errorMessage = ledger.admit(row!, next)?.message;
    if (errorMessage !== undefined) {
      return { topic, partition, errorCode: kafkaErrors.INVALID_REPLICA_ASSIGNMENT, errorMessage };
    }
    done.add(row!);
    if (next !== row) changes.push({ kind: "partition", row: next });
    return { topic, partition, errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  return decided(changes, { kind: "admin", response: { kind: "alterReassignments", partitions } });
}

const UNKNOWN: Problem = { errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: "No such partition." };

function aimed(
  state: State,
  row: PartitionRow,
  asked: { replicas: readonly BrokerId[] | null; mayChangeReplicationFactor: boolean; throttleBytesPerSecond?: number },
): PartitionRow | Problem {
  if (asked.replicas === null && !isReassigning(row)) {
    return {
      errorCode: kafkaErrors.NO_REASSIGNMENT_IN_PROGRESS,
      errorMessage: "No partition reassignment is in progress.",
    };
  }
  const target = asked.replicas ?? originalOf(row);
  const problem = targetProblem(state, row, target);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_REPLICA_ASSIGNMENT, errorMessage: problem };
  const size = originalOf(row).length;
  if (!asked.mayChangeReplicationFactor && target.length !== size) {
    const errorMessage = `The partition has ${size} replicas, but the target assignment lists ${target.length}.`;
    return { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage };
  }
  const conflict = target.length > size ? drainConflict(state, target.length) : null;
  if (conflict !== null) return { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage: conflict };
  // A repeated request is the same reassignment. Another target is a new one, which inherits no throttle.
  const kept = isSameList(target, targetOf(row)) ? moveThrottleOf(row) : undefined;
  return retargeted(row, target, state, { moveThrottle: asked.throttleBytesPerSecond ?? kept });
}

function targetProblem(state: State, row: PartitionRow, target: readonly BrokerId[]): string | null {
  if (target.length === 0) return "The target assignment must list at least one broker.";
  if (new Set(target).size !== target.length) return "The target assignment lists a broker more than once.";
  const added = target.filter((id) => !row.replicas.includes(id));
  const unassignable = unassignableBroker(state, added);
  return unassignable === null ? null : `The target assignment lists ${unassignable}.`;
}
