import { decide as original, isPrepared } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

export const decide: typeof original = (state, event, given) => {
  const isEnding = state.transaction !== null && isPrepared(state.transaction);
  if (event.kind !== "add" || !isEnding) return original(state, event, given);
  return { kind: "answer", answer: { ...event.producer, errorCode: 0 } };
};
