import type { Offset } from "#base/ids.ts";
import { cleanableCount as original } from "../../../broker/storage/compaction/compaction-plan.ts";

export * from "../../../broker/storage/compaction/compaction-plan.ts";

export const cleanableCount: typeof original = (closed, limits) =>
  original(closed, { ...limits, lastStableOffset: Number.MAX_SAFE_INTEGER as Offset });
