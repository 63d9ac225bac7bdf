import { decide as original } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

export const decide: typeof original = (state, event, given) => {
  const decision = original(state, event, given);
  if (event.kind !== "init" || decision.kind !== "change" || decision.next.version < 2) return decision;
  return { ...decision, next: { ...decision.next, producerEpoch: decision.next.producerEpoch + 1 } };
};
