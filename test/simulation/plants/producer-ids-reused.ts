import { decideClusterRestoreRequested as original } from "../../../controller/machine/decide/cluster-restore-requested.ts";

export * from "../../../controller/machine/decide/cluster-restore-requested.ts";

export const decideClusterRestoreRequested: typeof original = (state, event) => {
  const decision = original(state, event);
  const commits = decision.commits.map((changes) => changes.filter(({ kind }) => kind !== "nextProducerId"));
  return { ...decision, commits };
};
