import { NO_EPOCH } from "#base/ids.ts";
import { takeBatches as original } from "../../../broker/storage/read/batch-take.ts";

export * from "../../../broker/storage/read/batch-take.ts";

export const takeBatches: typeof original = (block, limits) =>
  original(block, { ...limits, epochs: { epochAt: () => NO_EPOCH } });
