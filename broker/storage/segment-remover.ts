import type { Clock, Timer } from "#base/clock.ts";
import type { LogFolder } from "./log-folder.ts";
import type { LogReader } from "./log-reader.ts";
import { deletableSegments, type RetentionLimits } from "./retention.ts";
import type { Segment } from "./segment.ts";

/** Longer than any timer can run. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/**
 * Records written so long after their timestamps are looked at before they go: the index may not know all timestamps.
 */
const DOUBTFUL_MS = 600_000;

/** How many of the oldest segments may go. */
export async function countDeletable(
  reader: LogReader,
  segments: readonly Segment[],
  limits: RetentionLimits,
): Promise<number> {
  const summaries = [];
  for (const segment of segments) {
    const { sizeBytes, endOffset } = segment;
    const times = limits.retentionMs < 0 ? { maxTimestampMs: -1 } : await timesOf(reader, segment, limits);
    summaries.push({ sizeBytes, endOffset, ...times });
  }
  return deletableSegments(summaries, limits);
}

/** The file is looked at only where its records seem old enough to go. */
async function timesOf(
  reader: LogReader,
  segment: Segment,
  { nowMs, retentionMs }: RetentionLimits,
): Promise<{ maxTimestampMs: number; modifiedMs: number | null }> {
  const { timestampMs } = await reader.maxTimestamp(segment);
  if (segment.isEmpty || nowMs - timestampMs <= retentionMs) return { maxTimestampMs: timestampMs, modifiedMs: null };
  const modifiedMs = await reader.modifiedMs(segment);
  const isDoubtful = timestampMs >= 0 && modifiedMs - timestampMs > DOUBTFUL_MS && nowMs - modifiedMs <= retentionMs;
  if (!isDoubtful || segment.areTimesSure) return { maxTimestampMs: timestampMs, modifiedMs };
  const newest = await reader.maxTimestampAnew(segment);
  segment.areTimesSure = true;
  return { maxTimestampMs: newest.timestampMs, modifiedMs };
}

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
