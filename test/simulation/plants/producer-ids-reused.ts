import * as original from "../../../controller/machine/decide/cluster-restore-requested.ts";

export * from "../../../controller/machine/decide/cluster-restore-requested.ts";

export const decideClusterRestoreRequested: typeof original.decideClusterRestoreRequested = (state, event) => {
  const decision = original.decideClusterRestoreRequested(state, event);
  const commits = decision.commits.map((changes) => changes.filter(({ kind }) => kind !== "nextProducerId"));
  return { ...decision, commits };
};
