import type { strandedBatches as original } from "../../../broker/storage/recovery/stranded-batches.ts";

export const strandedBatches: typeof original = async function* () {
  yield* [];
};
