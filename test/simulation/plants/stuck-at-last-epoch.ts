import { decide as original } from "../../../broker/transactions/transaction-state.ts";

export * from "../../../broker/transactions/transaction-state.ts";

export const decide: typeof original = (state, event, given) => {
  const decision = original(state, event, given);
  const isUsedUp = decision.kind === "takesProducerId" && state.transaction !== null;
  return isUsedUp ? original({ ...state, isChanging: true }, event, given) : decision;
};
