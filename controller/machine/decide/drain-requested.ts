import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import { isSameReplacement } from "#contract/drain.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { drainProblem } from "../relocations.ts";
import { allPartitions, type State } from "../state.ts";

/**
 * Starts or ends a drain. This only marks the broker: its replicas move a few partitions at a time (`movesPlanned`).
 * Running moves continue when the drain ends.
 */
export function decideDrainRequested(state: State, event: Extract<Event, { kind: "drainRequested" }>): Decision {
  const { broker, isDraining } = event.request;
  const replacement = isDraining ? event.request.replacement : undefined;
  const record = state.brokers.get(broker);
  const answer = (errorCode: number, errorMessage: string | null): Decision["answer"] => {
    const response: AdminResponse = { kind: "drainBroker", errorCode, errorMessage, ...leftOn(state, broker) };
    return { kind: "admin", response };
  };
  if (record === undefined)
    return decided([], answer(kafkaErrors.BROKER_ID_NOT_REGISTERED, `Broker ${broker} is not registered.`));
  const { replacement: previous, ...rest } = record;
  if (record.isDraining === isDraining && isSameReplacement(previous, replacement)) {
    return decided([], answer(kafkaErrors.NONE, null));
  }
  const problem = isDraining && !record.isDraining ? drainProblem(state, broker) : null;
  if (problem !== null) return decided([], answer(kafkaErrors.INVALID_REPLICATION_FACTOR, problem));
  const next = { ...rest, isDraining, ...(replacement && { replacement }) };
  return decided([{ kind: "broker", broker: next }], answer(kafkaErrors.NONE, null));
}

function leftOn(state: State, broker: BrokerId): { assigned: number; unconfirmed: number } {
  let assigned = 0;
  let unconfirmed = 0;
  for (const { row } of allPartitions(state)) {
    if (row.replicas.includes(broker)) assigned++;
    if (isRemoved(row, broker)) unconfirmed++;
  }
  return { assigned, unconfirmed };
}
