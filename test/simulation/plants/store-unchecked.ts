import { withWaits as original } from "../../../controller/machine/next-row/waits.ts";

export const withWaits: typeof original = (state, step) => {
  const { awaitsStore: _, ...row } = original(state, step);
  return step.after.awaitsStore === true ? { ...row, awaitsStore: true } : row;
};
