import { combined as original } from "../../../broker/groups/share/coordinator/state-batches.ts";

export * from "../../../broker/groups/share/coordinator/state-batches.ts";

export const combined: typeof original = (_current, changes, startOffset) => original([], changes, startOffset);
