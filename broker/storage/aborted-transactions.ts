import type { Offset } from "#base/ids.ts";
import type { LogPersistence } from "./log-persistence.ts";
import type { LogTurns } from "./log-turns.ts";
import type { AbortedTransaction } from "./producers/producer-state.ts";
import type { Segment } from "./segment.ts";

const NONE: readonly AbortedTransaction[] = [];

interface AbortedLog {
  readonly turns: LogTurns;
  readonly persistence: LogPersistence;
  /** As they are now, oldest first. */
  readonly segments: readonly Segment[];
  /** Where the records begin that are in memory; null when none are. */
  readonly tail: { readonly startOffset: Offset | null };
}

/**
 * The aborted transactions of one log. Those whose markers are in memory are there, too, for readers that are answered
 * at once; the others are in the segments' indexes.
 */
export class AbortedTransactions {
  readonly #log: AbortedLog;
  /** In the order of their markers: all whose marker stands at or above `#recentStart`. */
  #recent: AbortedTransaction[] = [];
  #recentStart: Offset;

  constructor(log: AbortedLog, logEnd: Offset) {
    this.#log = log;
    this.#recentStart = logEnd;
  }

  /** Another number whenever records were removed or rewritten: what was read before may not fit what is read after. */
  get version(): number {
    return this.#log.turns.version;
  }

  /** Notes what a marker has aborted that was just appended to `segment`; null: nothing. */
  note(segment: Segment, aborted: AbortedTransaction | null): void {
    if (aborted === null) return;
    segment.noteAborted(aborted);
    this.#recent.push(aborted);
    this.forgetBelow(this.#log.tail.startOffset ?? this.#recentStart);
  }

  /** Memory has nothing below `start` any more, or something else stands there. */
  forgetBelow(start: Offset): void {
    if (start <= this.#recentStart) return;
    this.#recentStart = start;
    this.#recent.splice(0, this.#firstEndingAt(start));
  }

  /** The log ends at `end` now, and nothing of it is in memory. */
  cutTo(end: Offset): void {
    this.#recent = [];
    this.#recentStart = end;
  }

  /**
   * As `between`, where memory has them all; else null. `end` tells `to`, and is asked only where a transaction was
   * aborted behind `from`.
   */
  inMemory(from: Offset, end: () => Offset): readonly AbortedTransaction[] | null {
    if (from < this.#recentStart) return null;
    const recent = this.#recent;
    let at = this.#firstEndingAt(from);
    if (at === recent.length) return NONE;
    const to = end();
    const found: AbortedTransaction[] = [];
    for (; at < recent.length; at++) {
      const aborted = recent[at]!;
      if (aborted.firstOffset < to) found.push(aborted);
      // What was aborted after that had not begun then, or not below `to`.
      if (aborted.stableEnd >= to) break;
    }
    return byStart(found);
  }

  /** Index of the first one in memory whose marker is at or above `from`. */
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
   * The aborted transactions that begin below `to` and have their marker at or above `from`, by rising first offset.
   * `to` is at most the last stable offset.
   */
  async between(from: Offset, to: Offset): Promise<readonly AbortedTransaction[]> {
    return this.inMemory(from, () => to) ?? (await this.#log.turns.stable(() => this.#search(from, to)));
  }

  async #search(from: Offset, to: Offset): Promise<readonly AbortedTransaction[]> {
    const found: AbortedTransaction[] = [];
    const segments = [...this.#log.segments];
    for (const [index, segment] of segments.entries()) {
      if (segment.aborted === null || segment.endOffset <= from) continue;
      await this.whenChecked(segments.slice(0, index + 1));
      if (!(await segment.aborted.find({ from, to }, found))) break;
    }
    return byStart(found);
  }

  /** Resolves once the index of the last of `segments`, which are the log's from the first on, can be relied on. */
  async whenChecked(segments: readonly Segment[]): Promise<void> {
    await segments.at(-1)!.aborted?.whenChecked(() => this.#log.persistence.checkAborted(segments));
  }
}

const byStart = (found: AbortedTransaction[]): readonly AbortedTransaction[] =>
  found.length === 0 ? NONE : found.sort((one, other) => one.firstOffset - other.firstOffset);
