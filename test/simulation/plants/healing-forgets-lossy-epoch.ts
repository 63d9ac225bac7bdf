import { isReassigning, completed as original } from "../../../controller/machine/reassignment.ts";

export * from "../../../controller/machine/reassignment.ts";

export const completed: typeof original = (before, after, options) => {
  const next = original(before, after, options);
  const isHealed = after.moveCause === "healing" && isReassigning(after) && !isReassigning(next);
  return isHealed ? { ...next, lossyEpoch: undefined } : next;
};
