import { type Offset, plusRecords } from "#base/ids.ts";
import { IndexFile } from "./index-file.ts";
import { readUint32, writeUint32 } from "./offset-index.ts";
import type { AbortedTransaction } from "../producers/producer-state.ts";
import type { SharedStorage } from "../shared-storage.ts";

const ENTRY_BYTES = 34;
const PRODUCER_ID_AT = 2;
const FIRST_OFFSET_AT = 10;
const LAST_OFFSET_AT = 18;
const STABLE_END_AT = 26;
const TWO_32 = 4_294_967_296;

/**
 * `.txnindex`: the aborted transactions whose markers stand in one segment, in the order of the markers. An entry is a
 * version (int16 0), the producer id, the offsets of the transaction's first record and of its marker, and the last
 * stable offset after that (int64 each). Segments without such a marker have no such file. Source: Kafka's
 * TransactionIndex.
 */
export class AbortedIndex {
  readonly file: IndexFile;

  constructor(shared: SharedStorage, path: string, options: { isNew: boolean }) {
    this.file = new IndexFile(shared, path, { entryBytes: ENTRY_BYTES, isNew: options.isNew });
  }

  append(aborted: AbortedTransaction): void {
    const at = this.file.grow();
    writeEntry(this.file.pending, at, aborted);
  }

  /**
   * Adds to `found` the transactions that begin below `to` and have their marker at or above `from`. False when none of
   * a later segment can be among them; null when the file turns out to be damaged.
   */
  async find(range: { from: Offset; to: Offset }, found: AbortedTransaction[]): Promise<boolean | null> {
    const { file } = this;
    return await file.read((persisted, pending) =>
      file.isDamaged ? null : findIn(persisted, range, found) && findIn(pending, range, found),
    );
  }

  /** Drops the entries of markers at or above `end`. */
  async truncateTo(end: Offset): Promise<void> {
    const content = await this.file.load();
    const { pending, pendingCount } = this.file;
    const kept = positionOf(content, end);
    const keptPending = positionOf(pending.subarray(0, pendingCount * ENTRY_BYTES), end);
    this.file.truncate((kept + (kept === content.length ? keptPending : 0)) / ENTRY_BYTES, content);
  }
}

/** The content of a `.txnindex`. */
export function encodeAborted(entries: readonly AbortedTransaction[]): Uint8Array {
  const content = new Uint8Array(entries.length * ENTRY_BYTES);
  entries.forEach((entry, index) => writeEntry(content, index * ENTRY_BYTES, entry));
  return content;
}

/** Whether `content` can be the entries of markers at or above `from`. */
export function areAbortedPlausible(content: Uint8Array, from: Offset): boolean {
  let next = from;
  for (let at = 0; at < content.length; at += ENTRY_BYTES) {
    const { firstOffset, lastOffset, stableEnd } = entryAt(content, at);
    const isVersionKnown = content[at] === 0 && content[at + 1] === 0;
    if (!isVersionKnown || lastOffset < next || firstOffset >= lastOffset || stableEnd > lastOffset + 1) return false;
    next = plusRecords(lastOffset, 1);
  }
  return true;
}

const entryAt = (content: Uint8Array, at: number): AbortedTransaction => ({
  producerId: readInt64(content, at + PRODUCER_ID_AT),
  firstOffset: readInt64(content, at + FIRST_OFFSET_AT) as Offset,
  lastOffset: readInt64(content, at + LAST_OFFSET_AT) as Offset,
  stableEnd: readInt64(content, at + STABLE_END_AT) as Offset,
});

function writeEntry(content: Uint8Array, at: number, aborted: AbortedTransaction): void {
  content[at] = 0;
  content[at + 1] = 0;
  writeInt64(content, at + PRODUCER_ID_AT, aborted.producerId);
  writeInt64(content, at + FIRST_OFFSET_AT, aborted.firstOffset);
  writeInt64(content, at + LAST_OFFSET_AT, aborted.lastOffset);
  writeInt64(content, at + STABLE_END_AT, aborted.stableEnd);
}

function findIn(content: Uint8Array, range: { from: Offset; to: Offset }, found: AbortedTransaction[]): boolean {
  for (let at = positionOf(content, range.from); at < content.length; at += ENTRY_BYTES) {
    // Behind a transaction that was open for long there are many that begin later.
    if (readInt64(content, at + FIRST_OFFSET_AT) < range.to) found.push(entryAt(content, at));
    // What was aborted after that had not begun then, or not below `to`.
    if (readInt64(content, at + STABLE_END_AT) >= range.to) return false;
  }
  return true;
}

/** Where the first entry stands whose marker is at or above `from`; the end when there is none. */
function positionOf(content: Uint8Array, from: Offset): number {
  let low = 0;
  let high = content.length / ENTRY_BYTES;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (readInt64(content, middle * ENTRY_BYTES + LAST_OFFSET_AT) < from) low = middle + 1;
    else high = middle;
  }
  return low * ENTRY_BYTES;
}

const readInt64 = (bytes: Uint8Array, at: number): number =>
  (readUint32(bytes, at) | 0) * TWO_32 + readUint32(bytes, at + 4);

function writeInt64(bytes: Uint8Array, at: number, value: number): void {
  writeUint32(bytes, at, Math.floor(value / TWO_32));
  writeUint32(bytes, at + 4, value);
}
