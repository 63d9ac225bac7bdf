import { decide as original } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

export const decide: typeof original = (state, event, given) => {
  const { transaction } = state;
  if (event.kind !== "end" || transaction?.status !== "Ongoing") return original(state, event, given);
  return original(state, { ...event, producer: transaction }, given);
};
