import { kafkaErrors } from "#base/error-codes.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withoutRemovedCopies } from "../standing/transitions.ts";
import { partitionsWhere, type State } from "../state.ts";

/**
 * A broker leaves the cluster for good. It must be away, or it would register again, and nothing may be assigned to it.
 * Whatever data it had yet to delete is no longer waited for.
 */
export function decideBrokerRemovalRequested(
  state: State,
  event: Extract<Event, { kind: "brokerRemovalRequested" }>,
): Decision {
  const { broker } = event.request;
  const problem = problemOf(state, event.request);
  if (problem !== null) return decided([], { kind: "admin", response: { kind: "removeBroker", ...problem } });
  const changes: Change[] = [];
  const listsBroker = (row: PartitionRow): boolean =>
    isRemoved(row, broker) || row.substitutes?.some(({ replaces }) => replaces === broker) === true;
  for (const { row } of partitionsWhere(state, listsBroker)) {
    const substitutes = row.substitutes?.filter(({ replaces }) => replaces !== broker);
    changes.push(...rowChanges(state, row, { draft: { ...withoutRemovedCopies(row, [broker]), substitutes } }));
  }
  for (const row of state.deletions.values()) {
    if (!row.waitingFor.includes(broker)) continue;
    const waitingFor = row.waitingFor.filter((one) => one !== broker);
    changes.push({ kind: "deletion", row: { ...row, waitingFor } });
  }
  changes.push({ kind: "brokerRemoved", id: broker });
  const response = { kind: "removeBroker", errorCode: kafkaErrors.NONE, errorMessage: null } as const;
  return decided(changes, { kind: "admin", response });
}

function problemOf(
  state: State,
  { broker }: Extract<Event, { kind: "brokerRemovalRequested" }>["request"],
): { errorCode: number; errorMessage: string } | null {
  const record = state.brokers.get(broker);
  if (record === undefined) {
    return { errorCode: kafkaErrors.BROKER_ID_NOT_REGISTERED, errorMessage: `Broker ${broker} is not registered.` };
  }
  if (!record.isFenced) {
    return {
      errorCode: kafkaErrors.INVALID_REQUEST,
      errorMessage: `Broker ${broker} is still running; stop it first.`,
    };
  }
  const held = partitionsWhere(state, (row) => row.replicas.includes(broker));
  const [first] = held;
  if (first === undefined) return null;
  const example = `${first.topic.name}-${first.row.partition}`;
  const errorMessage = `Broker ${broker} still has ${held.length} partition(s), including ${example}; drain it first.`;
  return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
}
