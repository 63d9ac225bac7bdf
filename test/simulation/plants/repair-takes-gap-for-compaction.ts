import { isSourceGap } from "#protocol/records/record-batch.ts";
import { isReduced as original } from "../../../broker/storage/repair/batch-merge.ts";

export * from "../../../broker/storage/repair/batch-merge.ts";

export const isReduced: typeof original = (batch) => isSourceGap(batch, 0) || original(batch);
