import { decide as original } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

export const decide: typeof original = (state, event, given) => {
  const decision = original(state, event, given);
  if (event.kind !== "end" || decision.kind === "takesProducerId") return decision;
  return { ...decision, answer: { ...decision.answer, producerId: event.producer.producerId } };
};
