import type * as original from "../../../controller/machine/syncing/state-topics.ts";

export * from "../../../controller/machine/syncing/state-topics.ts";

export const decideWithStateSyncing: typeof original.decideWithStateSyncing = (state, event, decide) =>
  decide(state, event);
