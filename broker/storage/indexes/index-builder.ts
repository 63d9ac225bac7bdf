import type { Offset } from "#base/ids.ts";
import { lastOffsetOf, newestTimestampOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { OFFSET_ENTRY_BYTES, readUint32, writeUint32 } from "./offset-index.ts";
import { type BatchPlace, noTimestamp } from "../segment.ts";
import { readTimeEntry, TIME_ENTRY_BYTES, type TimeEntry, writeTimeEntry } from "./time-index.ts";

/** The contents of a segment's `.index` and `.timeindex`. */
export interface IndexContents {
  readonly offsets: Uint8Array;
  readonly times: Uint8Array;
}

export const batchPlaceOf = (bytes: Uint8Array, at: number): BatchPlace => ({
  lastOffset: lastOffsetOf(bytes, at),
  maxTimestampMs: newestTimestampOf(bytes, at),
  sizeBytes: sizeBytesOf(bytes, at),
});

/** Derives `.index` and `.timeindex` from the batches of a segment, without I/O. */
export class IndexBuilder {
  maxTimestamp: TimeEntry;
  readonly #baseOffset: Offset;
  readonly #intervalBytes: number;
  /** Relative offset and position, alternately. */
  readonly #offsets: number[] = [];
  readonly #times: TimeEntry[] = [];
  #entryPosition = 0;

  constructor({ baseOffset, indexIntervalBytes }: { baseOffset: Offset; indexIntervalBytes: number }) {
    this.#baseOffset = baseOffset;
    this.#intervalBytes = indexIntervalBytes;
    this.maxTimestamp = noTimestamp(baseOffset);
  }

  add({ lastOffset, maxTimestampMs }: BatchPlace, position: number): void {
    if (maxTimestampMs > this.maxTimestamp.timestampMs) {
      this.maxTimestamp = { timestampMs: maxTimestampMs, offset: lastOffset };
    }
    if (position - this.#entryPosition <= this.#intervalBytes) return;
    this.#entryPosition = position;
    this.#offsets.push(lastOffset - this.#baseOffset, position);
    this.#addTime();
  }

  #addTime(): void {
    if (this.maxTimestamp.timestampMs > (this.#times.at(-1)?.timestampMs ?? -1)) this.#times.push(this.maxTimestamp);
  }

  /** The time index ends with the greatest timestamp, as that of a closed segment must. */
  finish(): IndexContents {
    this.#addTime();
    const offsets = new Uint8Array(this.#offsets.length * 4);
    this.#offsets.forEach((value, index) => writeUint32(offsets, index * 4, value));
    const times = new Uint8Array(this.#times.length * TIME_ENTRY_BYTES);
    const baseOffset = this.#baseOffset;
    this.#times.forEach((entry, index) => writeTimeEntry(times, index * TIME_ENTRY_BYTES, { entry, baseOffset }));
    return { offsets, times };
  }
}

/**
 * Checks stored indexes against all batches of a segment, without I/O. Comparing bytes would not do: which batches get
 * an entry depends on restarts and on `index.interval.bytes` at the time.
 */
export class IndexAudit {
  readonly #baseOffset: Offset;
  readonly #stored: IndexContents;
  /** The positions of the first entries that no batch has confirmed yet. */
  #offsetsAt = 0;
  #timesAt = 0;
  #maxTimestampMs = -1;
  #indexedMs = -1;

  constructor(baseOffset: Offset, stored: IndexContents) {
    this.#baseOffset = baseOffset;
    this.#stored = stored;
  }

  add({ lastOffset, maxTimestampMs }: BatchPlace, position: number): void {
    const { offsets, times } = this.#stored;
    const isIndexed =
      this.#offsetsAt + OFFSET_ENTRY_BYTES <= offsets.length &&
      readUint32(offsets, this.#offsetsAt) === lastOffset - this.#baseOffset &&
      readUint32(offsets, this.#offsetsAt + 4) === position;
    if (isIndexed) this.#offsetsAt += OFFSET_ENTRY_BYTES;
    if (maxTimestampMs <= this.#maxTimestampMs) return;
    this.#maxTimestampMs = maxTimestampMs;
    if (this.#timesAt + TIME_ENTRY_BYTES > times.length) return;
    const entry = readTimeEntry(times, this.#timesAt, { baseOffset: this.#baseOffset });
    if (entry.offset !== lastOffset || entry.timestampMs !== maxTimestampMs) return;
    this.#timesAt += TIME_ENTRY_BYTES;
    this.#indexedMs = maxTimestampMs;
  }

  /** The suffixes of the files that are wrong. `isClosed`: the time index must end with the greatest timestamp. */
  wrongFiles({ isClosed }: { isClosed: boolean }): (".index" | ".timeindex")[] {
    const lacksLast = isClosed && this.#indexedMs !== this.#maxTimestampMs;
    return [
      ...(this.#offsetsAt < this.#stored.offsets.length ? [".index" as const] : []),
      ...(this.#timesAt < this.#stored.times.length || lacksLast ? [".timeindex" as const] : []),
    ];
  }
}
