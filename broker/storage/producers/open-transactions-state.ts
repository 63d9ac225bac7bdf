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

/** So many entries that do not count any more are not worth a copy of the rest. */
const PASSED_MAX = 64;

/**
 * Which transactions hold back the last stable offset of a partition: those that are open, and those that have ended
 * but whose marker is not committed yet. Each call takes constant time on average.
 *
 * A snapshot has only the open ones, as Kafka's has. So a marker below a loaded snapshot holds nothing back. Readers
 * still see the true outcome: the coordinator has committed it before it sends a marker.
 */
export class OpenTransactions {
  /** Open ones, linked in the order of their first offsets. */
  #oldest: Link | null = null;
  #newest: Link | null = null;
  /**
   * Ended ones from `#first` on. First offsets and markers both rise: one that began later and ended earlier than
   * another never decides.
   */
  #ended: Ended[] = [];
  #first = 0;

  /** Where the oldest open transaction begins; −1 when none is open. */
  get firstOpen(): Offset {
    return this.#oldest?.firstOffset ?? NO_OFFSET;
  }

  /** A transaction begins at `firstOffset`, above all that began before. */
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
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    const ended = this.#ended;
    while (ended.length > this.#first && ended.at(-1)!.firstOffset > firstOffset) ended.pop();
    ended.push({ firstOffset, markerOffset });
  }

  /** The first offset that is not stable while `highWatermark` is in force; −1 when no transaction holds it back. */
  firstUnstable(highWatermark: Offset): Offset {
    this.committed(highWatermark);
    const { firstOpen } = this;
    const firstEnded = this.#ended[this.#first]?.firstOffset ?? NO_OFFSET;
    if (firstOpen < 0 || firstEnded < 0) return firstOpen < 0 ? firstEnded : firstOpen;
    return lowerOffset(firstOpen, firstEnded);
  }

  /**
   * Everything below `highWatermark` is committed. Markers below are forgotten: it falls only with a cut, which
   * replaces this state.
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
