import { MalformedError } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import { decompress, isOverLimit } from "#protocol/records/compression.ts";
import { BATCH_HEADER_BYTES, baseOffsetOf, compressionOf, recordsCountOf } from "#protocol/records/record-batch.ts";
import { offsetAfter, recordReader } from "../../../../client/consumer/fetched-records.ts";
import type { ReadRecord } from "../../../../client/consumer/read-record.ts";

/** Decompressed bytes are outside the heap, so the worker's heap limit does not bound them. */
const DECOMPRESSED_MIB_MAX = 64;
/** Length, attributes, two deltas, and the lengths of key, value and headers. */
const RECORD_BYTES_MIN = 7;
/** Of `__key_schema_id` and `__value_schema_id`. */
const SCHEMA_HEADER_END = Buffer.from("_schema_id");

/** The decompressed records of a batch, which are parsed singly and in any order. Methods throw MalformedError. */
export class OpenBatch {
  readonly count: number;
  readonly #reader: Reader;
  readonly #read: (reader: Reader) => ReadRecord;
  #starts: Int32Array | null = null;

  constructor(batch: Uint8Array, place: Pick<ReadRecord, "topic" | "partition">) {
    const body = batch.subarray(BATCH_HEADER_BYTES);
    this.#reader = new Reader(decompress(compressionOf(batch, 0), body, DECOMPRESSED_MIB_MAX * 1024 * 1024));
    this.#read = recordReader(batch, place);
    this.count = recordsCountOf(batch, 0);
    if (this.count < 0 || this.count * RECORD_BYTES_MIN > this.bytes.length) {
      throw new MalformedError(`it claims ${this.count} records in ${this.bytes.length} bytes`);
    }
  }

  get bytes(): Buffer {
    return this.#reader.bytes;
  }

  record(index: number): ReadRecord {
    this.#starts ??= this.#findStarts();
    this.#reader.at = this.#starts[index]!;
    return this.#read(this.#reader);
  }

  /** The index of the first record at or after `offset`, or `count`. Compaction leaves gaps between offsets. */
  indexOf(offset: number): number {
    let [low, high] = [0, this.count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.record(middle).offset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** False if no key or value has a schema id. Unlike `record`, it creates no objects. */
  mayNameSchema(): boolean {
    const { bytes } = this;
    if (bytes.includes(SCHEMA_HEADER_END)) return true;
    const reader = new Reader(bytes);
    for (let left = this.count; left > 0; left--) {
      const end = reader.varint() + reader.at;
      reader.int8();
      reader.varlong();
      reader.varint();
      const keyBytes = reader.varint();
      if (keyBytes > 0 && bytes[reader.at] === 0) return true;
      reader.at += Math.max(0, keyBytes);
      if (reader.varint() > 0 && bytes[reader.at] === 0) return true;
      // Parsing reports the wrong length.
      if (end < reader.at) return true;
      reader.at = end;
    }
    return false;
  }

  #findStarts(): Int32Array {
    const reader = new Reader(this.bytes);
    const starts = new Int32Array(this.count);
    for (let index = 0; index < this.count; index++) {
      starts[index] = reader.at;
      const length = reader.varint();
      if (length < 0 || length > reader.remaining) throw new MalformedError(`a record has ${length} bytes`);
      reader.at += length;
    }
    return starts;
  }
}

/** Says which batch could not be opened, and why. */
export function unreadableText(batch: Uint8Array, partition: number, error: unknown): string {
  const [first, last] = [baseOffsetOf(batch, 0), offsetAfter(batch) - 1];
  const offsets = first === last ? `offset ${first}` : `offsets ${first} to ${last}`;
  const why = isOverLimit(error)
    ? `it decompresses to more than ${DECOMPRESSED_MIB_MAX} MiB`
    : (error as Error).message;
  return `the batch with ${offsets} of partition ${partition} cannot be read: ${why}`;
}
