import { closingBatches as original } from "../../../broker/backup/restore/closing-batches.ts";

export * from "../../../broker/backup/restore/closing-batches.ts";

export const closingBatches: typeof original = (closing) =>
  original(closing.producers === "mirrored" ? { ...closing, producers: "kept" } : closing);
