import { type LeaderEpoch, type Offset, plusRecords } from "#base/ids.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogCore } from "../log-core.ts";
import { createLostSegment } from "../recovery/log-files.ts";

export type EpochStarts = readonly (readonly [epoch: LeaderEpoch, start: Offset])[];

/**
 * Extends the log downwards to `from` by a damaged range, which repair then refetches. `epochs` are those of a replica
 * that has the records. False if they contradict this log, or if the log is no longer at `logStart`. The caller lowers
 * the log start afterwards. A disk error fails the log.
 */
export function addLostPrefix(
  log: LogCore,
  { from, logStart, epochs }: { from: Offset; logStart: Offset; epochs: EpochStarts },
): Promise<boolean> {
  const older = new LeaderEpochCache();
  for (const [epoch, start] of epochs) older.assign(epoch, start);
  return log.turns.run(async () => {
    if (log.isClosed || log.turns.isCutting || log.tiers !== null || log.ends.logStart !== logStart) return false;
    const { baseOffset: to, isOnDisk } = log.segments[0]!;
    if (from >= to) return true;
    // Only the name of the next file shows recovery where the lost segment ends.
    if (!isOnDisk || !canPrecede(older, log.epochs, to)) return false;
    const segment = await log.orFail(async () => {
      log.epochs.replaceBelow(to, older);
      await log.epochFiles.rewrite();
      return await createLostSegment(log.folder, log.folder.newSegment(from, log.clock.now()), to);
    });
    log.segments = [segment, ...log.segments];
    log.damage.add({ from, to }, { foundBy: "log start check" });
    return true;
  });
}

function canPrecede(older: LeaderEpochCache, own: LeaderEpochCache, boundary: Offset): boolean {
  const last = plusRecords(boundary, -1);
  if (own.epochAt(last) >= 0) return own.epochAt(last) === older.epochAt(last);
  return own.epochAt(boundary) < 0 || older.epochAt(last) <= own.epochAt(boundary);
}
