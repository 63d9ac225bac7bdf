import type { Clock, Timer } from "#base/clock.ts";
import type { LogFolder } from "../log-folder.ts";
import type { Segment } from "../segment.ts";

/** Longer than any timer can run. */
const TIMER_MS_MAX = 2 ** 31 - 1;

interface ShortenedLog {
  readonly folder: LogFolder;
  readonly clock: Clock;
  /** Runs work on the log's files when its turn comes, and answers for its failure. */
  later(work: () => Promise<void>): void;
}

/** Takes old segments out of a log and, a while later, off the disk. */
export class SegmentRemover {
  readonly #log: ShortenedLog;
  readonly #timers = new Set<Timer>();

  constructor(log: ShortenedLog) {
    this.#log = log;
  }

  /** Renames the files of `segments`, the log's oldest, in order; `delayMs` later they are removed. */
  async remove(segments: readonly Segment[], delayMs: number): Promise<void> {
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
