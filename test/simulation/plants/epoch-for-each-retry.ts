import { decide as original } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

/** By producer id. */
const retries = new Map<number, number>();

export const decide: typeof original = (state, event, given) => {
  const { transaction, isChanging } = state;
  if (event.kind !== "init" || event.expected !== null || transaction === null) return original(state, event, given);
  const { producerId, status } = transaction;
  const count = retries.get(producerId) ?? 0;
  const isRefused = isChanging || status === "Ongoing";
  retries.set(producerId, isRefused ? count + 1 : 0);
  const producerEpoch = transaction.producerEpoch + (isRefused ? 0 : count);
  return original({ ...state, transaction: { ...transaction, producerEpoch } }, event, given);
};
