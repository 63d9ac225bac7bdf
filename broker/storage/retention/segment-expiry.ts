import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";
import type { LogCore } from "../log-core.ts";
import { type ExpiryOptions, retentionLimits } from "./retention.ts";
import { countDeletable } from "./retention-check.ts";

/** In a turn of the log: moves the log start past the expired segments. Resolves to their end, or null if none is. */
export async function hideExpired(log: LogCore, options: ExpiryOptions): Promise<Offset | null> {
  const { ends } = log;
  const { logEnd, logStart } = ends;
  const { deletedEnd = logStart } = options;
  const remoteMs = log.localStart > logStart ? log.tiers!.remote!.maxTimestampMs : -1;
  const old = await countDeletable(log, retentionLimits(log.config, { ...options, logStart: deletedEnd, remoteMs }));
  // If records were appended to the last of these segments meanwhile, that segment has not expired.
  const count = old > 0 && log.segments[old - 1]!.endOffset > logEnd ? old - 1 : old;
  if (count === 0 || log.turns.isCutting || log.isClosed) return null;
  if (count === log.segments.length) log.roll();
  const end = log.segments[count]!.baseOffset;
  assert(end <= options.highWatermark, "retention deletes only committed records");
  // No newer record replaces an expired one, so the records above this log start need not be synced first.
  const isKept = ends.keptStart === ends.logStart;
  ends.hideBelow(end);
  if (isKept) ends.keepStart(ends.logStart);
  return end;
}
