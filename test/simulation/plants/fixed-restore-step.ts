import { put } from "../../../broker/registry/entries.ts";
import { floorChanges as original } from "../../../broker/registry/ids.ts";

export * from "../../../broker/registry/ids.ts";

/** More ids than any source issues after a restore point. */
const STEP = 500_000_000;

export const floorChanges: typeof original = (state, history, nowMs) =>
  original(state, history, nowMs).map((change) => {
    const isRestored = history.isRestored && state.floor?.clusterId !== history.clusterId;
    if (!isRestored || change.entry?.kind !== "floor") return change;
    return put({ ...change.entry, floor: (state.floor?.floor ?? 1) + STEP });
  });
