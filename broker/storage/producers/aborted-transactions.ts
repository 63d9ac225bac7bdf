import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";
import { scanAborted } from "../indexes/aborted-scan.ts";
import type { SegmentIndexes } from "../indexes/segment-indexes.ts";
import type { LogFolder } from "../log-folder.ts";
import type { LogReader } from "../read/log-reader.ts";
import type { LogTurns } from "../log-turns.ts";
import type { AbortedTransaction } from "./producer-state.ts";
import { type Segment, segmentHolding } from "../segment.ts";

const NONE: readonly AbortedTransaction[] = [];

/** Small enough not to take a block of the pool. */
const SCAN_BYTES = 128 * 1024;

interface AbortedLog {
  readonly folder: LogFolder;
  readonly turns: LogTurns;
  readonly persistence: { readonly snapshots: readonly Offset[] };
  readonly indexes: SegmentIndexes;
  readonly reader: LogReader;
  /** The current segments, oldest first. */
  readonly segments: readonly Segment[];
  readonly ends: { readonly logEnd: Offset };
  /** The first offset of the records in memory; null when there are none. */
  readonly tail: { readonly startOffset: Offset | null };
  /** Aborts with a marker at or above this offset may be unknown. */
  readonly abortedEnd: number;
  whenWritten(offset: Offset): Promise<void>;
}

/**
 * The aborted transactions of one log. They are stored in the segments' indexes. Transactions whose markers are in
 * memory are also kept in memory, for readers that are served synchronously.
 */
export class AbortedTransactions {
  readonly #log: AbortedLog;
  /** All transactions whose marker is at or above `#recentStart`, in the order of their markers. */
  #recent: AbortedTransaction[] = [];
  #recentStart: Offset;

  constructor(log: AbortedLog, logEnd: Offset) {
    this.#log = log;
    this.#recentStart = logEnd;
  }

  /** Changes whenever records are removed or rewritten: reads from before and after may be inconsistent. */
  get version(): number {
    return this.#log.turns.version;
  }

  /** Records the transaction that a marker just appended to `segment` has aborted; null if it aborted none. */
  note(segment: Segment, aborted: AbortedTransaction | null): void {
    if (aborted === null) return;
    assert(aborted.lastOffset > (this.#recent.at(-1)?.lastOffset ?? -1), "abort markers are noted in log order");
    segment.noteAborted(aborted);
    this.#recent.push(aborted);
    this.forgetBelow(this.#log.tail.startOffset ?? this.#recentStart);
  }

  /** The records below `start` are no longer in memory, or were replaced. */
  forgetBelow(start: Offset): void {
    if (start <= this.#recentStart) return;
    this.#recentStart = start;
    this.#recent.splice(0, this.#firstEndingAt(start));
  }

  /** The log now ends at `end`, and none of it is in memory. */
  cutTo(end: Offset): void {
    this.#recent = [];
    this.#recentStart = end;
  }

  /**
   * Like `between`, if all these transactions are in memory; otherwise null. `end` returns `to`, and is called only if
   * a transaction was aborted after `from`.
   */
  inMemory(from: Offset, end: () => Offset): readonly AbortedTransaction[] | null {
    if (from < this.#recentStart || this.#log.abortedEnd < this.#log.ends.logEnd) return null;
    const recent = this.#recent;
    let at = this.#firstEndingAt(from);
    if (at === recent.length) return NONE;
    const to = end();
    const found: AbortedTransaction[] = [];
    for (; at < recent.length; at++) {
      const aborted = recent[at]!;
      if (aborted.firstOffset < to) found.push(aborted);
      // Transactions that were aborted later had not started by then, or did not start below `to`.
      if (aborted.stableEnd >= to) break;
    }
    return byStart(found);
  }

  /** Index of the first transaction in memory whose marker is at or above `from`. */
  #firstEndingAt(from: Offset): number {
    let low = 0;
    let high = this.#recent.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#recent[middle]!.lastOffset < from) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * The aborted transactions that start below `to` and have their marker at or above `from`, sorted by first offset.
   * `to` is at most the last stable offset. Throws LOG_CORRUPT if a damaged range hides the end of a transaction.
   */
  async between(from: Offset, to: Offset): Promise<readonly AbortedTransaction[]> {
    return this.inMemory(from, () => to) ?? (await this.#log.turns.stable(() => this.#search(from, to)));
  }

  async #search(from: Offset, to: Offset): Promise<readonly AbortedTransaction[]> {
    const found: AbortedTransaction[] = [];
    const { indexes } = this.#log;
    for (const segment of this.#log.segments.filter(({ endOffset }) => endOffset > from)) {
      await indexes.check(segment);
      const isVerified = segment.isAbortedVerified && segment.endOffset <= this.#log.abortedEnd;
      // Otherwise one read could cause a rebuild of every later segment.
      if (!isVerified && segment.baseOffset >= to && (await this.#haveEnded(to, segment))) break;
      const mayContinue = (await indexes.verifyAborted(segment)) ? await findIn(segment, { from, to }, found) : null;
      if (mayContinue === null) return byStart(await this.#scan(from, to));
      if (!mayContinue) break;
    }
    return byStart(found);
  }

  /** Whether all transactions that began below `to` are known to have ended before `segment`. */
  async #haveEnded(to: Offset, { baseOffset }: Segment): Promise<boolean> {
    const { folder, persistence } = this.#log;
    const states = persistence.snapshots.includes(baseOffset) ? await folder.readSnapshot(baseOffset, 0) : null;
    return states !== null && (!states.hasOpenTransaction || states.firstOpen >= to);
  }

  async #scan(from: Offset, to: Offset): Promise<AbortedTransaction[]> {
    const log = this.#log;
    const endOffset = log.ends.logEnd;
    await log.whenWritten(endOffset);
    const read = async (at: Offset): Promise<Uint8Array[]> => {
      const segment = at < endOffset ? segmentHolding(log.segments, at) : undefined;
      if (segment === undefined) return [];
      return await log.reader.read(segment, at, { endOffset, maxBytes: SCAN_BYTES, verify: true });
    };
    return await scanAborted(read, { from, to });
  }
}

/** See AbortedIndex.find. */
const findIn = async ({ aborted }: Segment, range: { from: Offset; to: Offset }, found: AbortedTransaction[]) =>
  aborted === null ? true : await aborted.find(range, found);

const byStart = (found: AbortedTransaction[]): readonly AbortedTransaction[] =>
  found.length === 0 ? NONE : found.sort((one, other) => one.firstOffset - other.firstOffset);
