import { assert } from "#base/assert.ts";
import { lowerOffset, NO_OFFSET, type Offset } from "#base/ids.ts";

/** One transaction in one partition, from its first record to its marker. */
export interface OpenTransaction {
  readonly firstOffset: Offset;
}

interface Link extends OpenTransaction {
  older: Link | null;
  newer: Link | null;
}

interface Ended {
  readonly firstOffset: Offset;
  readonly markerOffset: Offset;
}

/** Up to this many obsolete entries are not worth copying the remaining entries. */
const PASSED_MAX = 64;

/**
 * The transactions that bound the last stable offset of a partition: open transactions, and ended transactions whose
 * marker is not committed yet. Each call takes amortized constant time.
 *
 * Like Kafka's, a snapshot contains only the open transactions, so a marker below a loaded snapshot does not bound the
 * last stable offset. Readers still see the true outcome: the coordinator commits it before it sends a marker.
 */
export class OpenTransactions {
  /** Open transactions, linked in the order of their first offsets. */
  #oldest: Link | null = null;
  #newest: Link | null = null;
  /**
   * Ended transactions, from index `#first`. First offsets and marker offsets both increase: a transaction that started
   * later and ended earlier than another never determines the last stable offset.
   */
  #ended: Ended[] = [];
  #first = 0;

  /** The first offset of the oldest open transaction; −1 when none is open. */
  get firstOpen(): Offset {
    return this.#oldest?.firstOffset ?? NO_OFFSET;
  }

  /** A transaction starts at `firstOffset`, which is higher than that of every earlier transaction. */
  begin(firstOffset: Offset): OpenTransaction {
    const link: Link = { firstOffset, older: this.#newest, newer: null };
    if (this.#newest === null) this.#oldest = link;
    else this.#newest.newer = link;
    this.#newest = link;
    return link;
  }

  /** The marker of an open transaction was appended at `markerOffset`. */
  end(transaction: OpenTransaction, markerOffset: Offset): void {
    const { firstOffset, older, newer } = transaction as Link;
    assert((older === null ? this.#oldest : older.newer) === transaction, "only an open transaction ends");
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    const ended = this.#ended;
    while (ended.length > this.#first && ended.at(-1)!.firstOffset > firstOffset) ended.pop();
    ended.push({ firstOffset, markerOffset });
  }

  /** The first unstable offset at the given `highWatermark`; −1 when no transaction bounds the last stable offset. */
  firstUnstable(highWatermark: Offset): Offset {
    this.committed(highWatermark);
    const { firstOpen } = this;
    const firstEnded = this.#ended[this.#first]?.firstOffset ?? NO_OFFSET;
    if (firstOpen < 0 || firstEnded < 0) return firstOpen < 0 ? firstEnded : firstOpen;
    return lowerOffset(firstOpen, firstEnded);
  }

  /**
   * Everything below `highWatermark` is committed, so the markers below it are dropped. The high watermark decreases
   * only on truncation, which replaces this state.
   */
  committed(highWatermark: Offset): void {
    const ended = this.#ended;
    if (this.#first === ended.length) return;
    while (this.#first < ended.length && ended[this.#first]!.markerOffset < highWatermark) this.#first++;
    if (this.#first < ended.length && this.#first <= PASSED_MAX) return;
    if (this.#first * 2 <= ended.length) return;
    this.#ended = ended.slice(this.#first);
    this.#first = 0;
  }
}
