import { decide as original } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

/** A few transactions before the last epoch, 32766. */
const WORN_EPOCH = 32_760;

/** Every second transactional id begins as if it had been used for long: no run lasts for 32,766 transactions. */
export const decide: typeof original = (state, event, given) => {
  const decision = original(state, event, given);
  if (state.transaction !== null || decision.kind !== "change" || decision.next.producerId % 2 === 0) return decision;
  const worn = { producerEpoch: WORN_EPOCH };
  return { kind: "change", next: { ...decision.next, ...worn }, answer: { ...decision.answer, ...worn } };
};
