import { type Offset, type TimestampMs, plusRecords } from "#base/ids.ts";
import { IndexFile } from "./index-file.ts";
import { readUint32, writeUint32 } from "./offset-index.ts";
import type { SharedStorage } from "../shared-storage.ts";

export const TIME_ENTRY_BYTES = 12;
const TWO_32 = 4_294_967_296;

/** The greatest timestamp of the records up to and including `offset`. */
export interface TimeEntry {
  readonly timestampMs: TimestampMs;
  readonly offset: Offset;
}

/**
 * `.timeindex`: greatest timestamp so far (int64) and the last offset of the batch that has it (relative, int32).
 * Timestamps rise strictly, offsets rise. The last entry of a closed segment holds the segment's greatest timestamp.
 * Source: KIP-33.
 */
export class TimeIndex {
  readonly file: IndexFile;
  readonly #baseOffset: Offset;
  #lastMs = -1;

  constructor(shared: SharedStorage, path: string, options: { baseOffset: Offset; isNew: boolean }) {
    this.file = new IndexFile(shared, path, { entryBytes: TIME_ENTRY_BYTES, isNew: options.isNew });
    this.#baseOffset = options.baseOffset;
  }

  /** Adds the entry if its timestamp is greater than all before. */
  maybeAppend(entry: TimeEntry): void {
    if (entry.timestampMs <= this.#lastMs) return;
    const at = this.file.grow();
    writeTimeEntry(this.file.pending, at, { entry, baseOffset: this.#baseOffset });
    this.#lastMs = entry.timestampMs;
  }

  /** The entry with the greatest timestamp < `target`: nothing up to its offset is as late as `target`. */
  lookupBefore(target: TimestampMs): Promise<TimeEntry | null> {
    return this.#lastWhere(({ timestampMs }) => timestampMs < target);
  }

  /** The entry with the greatest offset < `end`. */
  lastBelow(end: Offset): Promise<TimeEntry | null> {
    return this.#lastWhere(({ offset }) => offset < end);
  }

  /** `isBelow` holds for a prefix of the entries. */
  async #lastWhere(isBelow: (entry: TimeEntry) => boolean): Promise<TimeEntry | null> {
    const { pending, pendingCount } = this.file;
    const isPending = pendingCount > 0 && isBelow(this.#entryAt(pending, 0));
    const content = isPending ? pending : await this.file.load();
    let low = 0;
    let high = (isPending ? pendingCount : content.length / TIME_ENTRY_BYTES) - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (isBelow(this.#entryAt(content, middle))) low = middle + 1;
      else high = middle - 1;
    }
    return high < 0 ? null : this.#entryAt(content, high);
  }

  /** Makes ready for appends to an existing file. The last entry, or null when empty. */
  async loadLast(): Promise<TimeEntry | null> {
    const content = await this.file.loadLast();
    if (content === null) return null;
    const entry = this.#entryAt(content, 0);
    this.#lastMs = entry.timestampMs;
    return entry;
  }

  /** The same where it is known what the file holds. */
  found({ count, lastMs }: { count: number; lastMs: TimestampMs }): void {
    this.file.found(count);
    this.#lastMs = lastMs;
  }

  clear(): void {
    this.file.clear();
    this.#lastMs = -1;
  }

  /** See IndexFile.replace. */
  replace(entries: Uint8Array): void {
    this.file.replace(entries);
    this.#lastMs = entries.length === 0 ? -1 : timestampAt(entries, entries.length / TIME_ENTRY_BYTES - 1);
  }

  /** Drops entries at or above `end`. Resolves to the last one kept, null when none. */
  async truncateTo(end: Offset): Promise<TimeEntry | null> {
    await this.file.persist();
    const content = await this.file.load();
    let keep = content.length / TIME_ENTRY_BYTES;
    while (keep > 0 && this.#entryAt(content, keep - 1).offset >= end) keep--;
    this.file.truncate(keep, content);
    const last = keep > 0 ? this.#entryAt(content, keep - 1) : null;
    this.#lastMs = last === null ? -1 : last.timestampMs;
    return last;
  }

  /** Whether timestamps and offsets of the file rise, with offsets below `end`. */
  async isSane(end: Offset): Promise<boolean> {
    const content = await this.file.load();
    let previous: TimeEntry | null = null;
    for (let index = 0; index < content.length / TIME_ENTRY_BYTES; index++) {
      const entry = this.#entryAt(content, index);
      if (entry.offset >= end) return false;
      if (previous !== null && (entry.timestampMs <= previous.timestampMs || entry.offset < previous.offset))
        return false;
      previous = entry;
    }
    return true;
  }

  #entryAt(content: Uint8Array, index: number): TimeEntry {
    return readTimeEntry(content, index * TIME_ENTRY_BYTES, { baseOffset: this.#baseOffset });
  }
}

export const readTimeEntry = (content: Uint8Array, at: number, { baseOffset }: { baseOffset: Offset }): TimeEntry => ({
  timestampMs: timestampAt(content, at / TIME_ENTRY_BYTES),
  offset: plusRecords(baseOffset, readUint32(content, at + 8)),
});

export function writeTimeEntry(content: Uint8Array, at: number, of: { entry: TimeEntry; baseOffset: Offset }): void {
  writeUint32(content, at, Math.floor(of.entry.timestampMs / TWO_32));
  writeUint32(content, at + 4, of.entry.timestampMs % TWO_32);
  writeUint32(content, at + 8, of.entry.offset - of.baseOffset);
}

const timestampAt = (content: Uint8Array, index: number): TimestampMs => {
  const at = index * TIME_ENTRY_BYTES;
  return (readUint32(content, at) * TWO_32 + readUint32(content, at + 4)) as TimestampMs;
};
