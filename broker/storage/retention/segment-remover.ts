import type { Timer } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { LogCore } from "../log-core.ts";
import type { Segment } from "../segment.ts";

/** Longer than any timer can run. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** Takes old segments out of a log and, a while later, off the disk. */
export class SegmentRemover {
  readonly #log: LogCore;
  readonly #timers = new Set<Timer>();

  constructor(log: LogCore) {
    this.#log = log;
  }

  /** Removes the segments that end at or below `end`, in a turn of the log. Resolves to their count. */
  async removeBelow(end: Offset): Promise<number> {
    const log = this.#log;
    const count = log.segments.findLastIndex((segment) => segment.baseOffset <= end);
    if (count <= 0 || log.turns.isCutting || log.isClosed) return 0;
    const leaving = log.segments.slice(0, count);
    await log.whenWritten(leaving.at(-1)!.endOffset);
    await log.endWalEntriesIn(leaving);
    log.segments = log.segments.slice(count);
    log.turns.removed();
    const start = log.segments[0]!.baseOffset;
    log.damage.keepWithin({ from: start, to: log.ends.logEnd });
    await this.#remove(leaving, log.config.fileDeleteDelayMs);
    // The epochs may be saved at any moment, and must describe every segment that a crash would leave.
    if (log.epochs.truncateFromStart(start)) log.epochFiles.areDirty = true;
    await log.persistence.dropSnapshots((at) => at < start);
    return count;
  }

  /** Renames the files of `segments`, the log's oldest, in order; `delayMs` later they are removed. */
  async #remove(segments: readonly Segment[], delayMs: number): Promise<void> {
    for (const segment of segments) {
      const remove = await this.#log.folder.renameSegment(segment);
      const timer = this.#log.clock.after(Math.min(delayMs, TIMER_MS_MAX), () => {
        this.#timers.delete(timer);
        this.#log.later(remove);
      });
      this.#timers.add(timer);
    }
  }

  /** The next start removes renamed files that are still there. */
  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }
}
