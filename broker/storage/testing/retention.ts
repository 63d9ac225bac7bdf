import type { PartitionLog } from "../partition-log.ts";
import type { ExpiryOptions } from "../retention/retention.ts";

/** Both steps of retention on one log. `storeStart` runs between them. Resolves to the number of removed segments. */
export async function applyRetention(
  log: PartitionLog,
  options: ExpiryOptions & { readonly storeStart?: () => unknown },
): Promise<number> {
  const end = await log.expireSegments(options);
  if (end === null) return 0;
  await options.storeStart?.();
  return await log.removeSegmentsBelow(end);
}
