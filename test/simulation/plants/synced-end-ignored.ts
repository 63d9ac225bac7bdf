import { FIRST_OFFSET } from "#base/ids.ts";
import { recoverLog as original } from "../../../broker/storage/recovery/log-recovery.ts";

export * from "../../../broker/storage/recovery/log-recovery.ts";

export const recoverLog: typeof original = (folder, options) =>
  original(folder, {
    ...options,
    checkpoint: options.checkpoint && { ...options.checkpoint, syncedEnd: FIRST_OFFSET },
  });
