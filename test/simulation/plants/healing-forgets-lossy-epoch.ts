import { withoutSpareReplicas as original } from "../../../controller/machine/next-row/removal.ts";
import { isReassigning } from "../../../controller/machine/reassignment.ts";

export * from "../../../controller/machine/next-row/removal.ts";

export const withoutSpareReplicas: typeof original = (state, draft, options) => {
  const next = original(state, draft, options);
  const isHealed = draft.moveCause === "healing" && isReassigning(draft) && !isReassigning(next);
  return isHealed ? { ...next, lossyEpoch: undefined } : next;
};
