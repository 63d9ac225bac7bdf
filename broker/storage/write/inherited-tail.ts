import { lowerOffset, type Offset } from "#base/ids.ts";
import { placeBefore } from "../damage/indexed-place.ts";
import type { LogDamage } from "../damage/log-damage.ts";
import { type Place, surveySegment } from "../damage/segment-survey.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import { retryingReads } from "../recovery/retried-reads.ts";
import { rewriteBytes } from "../recovery/tail-rewrite.ts";
import type { Segment } from "../segment.ts";

interface InheritingLog {
  readonly folder: LogFolder;
  readonly segments: readonly Segment[];
  readonly ends: { readonly syncedEnd: Offset; readonly writtenEnd: Offset };
  readonly epochs: LeaderEpochCache;
  readonly damage: LogDamage;
}

/** A segment with unsynced records, as recovery left it. */
interface Part {
  readonly segment: Segment;
  readonly truncations: number;
  readonly end: Place;
}

/**
 * The records above the synced end that an earlier process wrote. That process may have seen an fsync fail, and may
 * have been unable to record it. The pages are then clean, and no later fsync writes them. So they are written again
 * before the log's first fsync, which keeps the cost out of the broker's start (docs/adr/0051).
 */
export class InheritedTail {
  readonly #log: InheritingLog;
  readonly #parts: readonly Part[];
  #rewritten: Promise<void> | null = null;

  constructor(log: InheritingLog) {
    this.#log = log;
    this.#parts = log.segments
      .filter(({ endOffset }) => endOffset > log.ends.syncedEnd)
      .map((segment) => {
        const { truncations, writtenBytes: position, endOffset: offset } = segment;
        return { segment, truncations, end: { position, offset } };
      });
  }

  /** Runs once; a failure is final. The caller excludes truncations and repairs, and syncs the segments afterwards. */
  rewrite(): Promise<void> {
    this.#rewritten ??= this.#rewriteAll();
    return this.#rewritten;
  }

  async #rewriteAll(): Promise<void> {
    const { ends } = this.#log;
    for (const { segment, truncations, end } of this.#parts) {
      if (!this.#log.segments.includes(segment) || segment.endOffset <= ends.syncedEnd) continue;
      // A truncation or a repair has moved the batches, so the old end is no longer a batch boundary.
      const written = { position: segment.writtenBytes, offset: lowerOffset(segment.endOffset, ends.writtenEnd) };
      await this.#rewriteSegment(segment, segment.truncations === truncations ? end : written);
    }
  }

  async #rewriteSegment(segment: Segment, end: Place): Promise<void> {
    const { folder, ends, epochs, damage } = this.#log;
    if (end.position === 0) return;
    const start = await placeBefore(folder.shared, segment, ends.syncedEnd);
    const expected = { sizeBytes: end.position, endOffset: end.offset, epochAt: (at: Offset) => epochs.epochAt(at) };
    const gaps = await folder.shared.files.useExisting(segment.path, async (file) => {
      await rewriteBytes(file, { from: start.position, to: end.position });
      // The kernel may have evicted such a page since recovery verified it. A dirty page cannot be evicted.
      return await surveySegment(retryingReads(file), { start, expected });
    });
    segment.syncedBytes = Math.min(segment.syncedBytes, start.position);
    for (const gap of gaps) damage.add({ from: gap.start.offset, to: gap.end.offset }, { foundBy: "tail rewrite" });
  }
}
