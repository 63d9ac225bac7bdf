import { int32, int64, leaderEpoch, string, struct } from "./schema.ts";

/** Tidemark's own tag: an `AttemptStamp` (common/base/attempt-fence.ts). */
export const attemptStamp = struct({ leaderEpoch, series: string, senderEpoch: int32, attempt: int64 })
  .nullable()
  .default(null)
  .tagged(10_000)
  .ignorable();
