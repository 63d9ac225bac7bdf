import { kafkaErrors } from "#base/error-codes.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import type { State } from "../state.ts";

/**
 * Sets the racks and nodes of brokers, as the operator sees them. New replicas are placed by them; existing ones stay
 * until a rebalance.
 */
export function decideRacksSetRequested(state: State, event: Extract<Event, { kind: "racksSetRequested" }>): Decision {
  const changes: Change[] = [];
  for (const { broker, rack, node } of event.request.racks) {
    const record = state.brokers.get(broker);
    if (record === undefined) {
      const errorMessage = `Broker ${broker} is not registered.`;
      const response = { kind: "setRacks", errorCode: kafkaErrors.BROKER_ID_NOT_REGISTERED, errorMessage } as const;
      return decided([], { kind: "admin", response });
    }
    const { node: nodeBefore, ...rest } = record;
    if (record.rack === rack && nodeBefore === node) continue;
    changes.push({ kind: "broker", broker: { ...rest, rack, ...(node === undefined ? {} : { node }) } });
  }
  return decided(changes, {
    kind: "admin",
    response: { kind: "setRacks", errorCode: kafkaErrors.NONE, errorMessage: null },
  });
}
