import { combined as original } from "../../../broker/shares/coordinator/state-batches.ts";

export * from "../../../broker/shares/coordinator/state-batches.ts";

export const combined: typeof original = (_current, changes, startOffset) => original([], changes, startOffset);
