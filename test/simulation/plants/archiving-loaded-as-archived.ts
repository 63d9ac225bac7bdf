import { isArchiving, recordStates } from "../../../broker/groups/share/delivery/record-runs-state.ts";
import { loadedState as original } from "../../../broker/groups/share/delivery/stored-runs-state.ts";

export * from "../../../broker/groups/share/delivery/stored-runs-state.ts";

export const loadedState: typeof original = (batch) =>
  isArchiving(original(batch).state) ? { state: recordStates.archived, deliveryCount: 0 } : original(batch);
