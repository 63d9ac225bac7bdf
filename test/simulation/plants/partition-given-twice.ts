import { reconciled as original } from "../../../broker/groups/consumer/reconciliation-state.ts";

export * from "../../../broker/groups/consumer/reconciliation-state.ts";

export const reconciled: typeof original = (member, target) => original(member, { ...target, isFree: () => true });
