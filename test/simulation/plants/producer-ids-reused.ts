import { decideClusterRestoreRequested as original } from "../../../controller/machine/decide/cluster-restore-requested.ts";

export * from "../../../controller/machine/decide/cluster-restore-requested.ts";

export const decideClusterRestoreRequested: typeof original = (state, event) => {
  const decision = original(state, event);
  return { ...decision, changes: decision.changes.filter(({ kind }) => kind !== "nextProducerId") };
};
