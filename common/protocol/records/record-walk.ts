/** A step of a stepwise walk covers about this many bytes, or this many headers of one record. */
const STEP_BYTES = 64 * 1024;
const STEP_HEADERS = 16 * 1024;
const MALFORMED_HEADERS = "record with malformed headers";
const WRONG_LENGTH = "record length does not match its fields";

/**
 * Goes through the uncompressed records of one batch in place, and checks their lengths, offset deltas and varints. It
 * runs for every record that a producer sends, so it has no objects for records, no exceptions and no closures.
 *
 * Source: Kafka documentation, "Message Format: Record".
 */
export class RecordWalk {
  /** The current record. After a fault, the record at fault. */
  index = 0;
  /** First record without a key; -1 if all have one. */
  keylessIndex = -1;
  /** False if every record is a tombstone. */
  hasValues = false;
  /** Length of the longest record. */
  lengthMax = 0;
  /** The greatest timestamp minus the batch's base timestamp. */
  timestampDeltaMax = Number.NEGATIVE_INFINITY;
  /** The least timestamp minus the batch's base timestamp. */
  timestampDeltaMin = Number.POSITIVE_INFINITY;
  private readonly bytes: Uint8Array;
  private readonly start: number;
  private readonly end: number;
  private at: number;
  /** A varint was cut off or too long. This is checked once for each record. */
  private isBroken = false;
  /** `record` skips the headers of a record that has more, and notes them in `skipped`. */
  private headersMax = 0x3fff_ffff;
  private skipped: { readonly at: number; readonly count: number } | null = null;

  constructor(bytes: Uint8Array, at: number, end: number) {
    this.bytes = bytes;
    this.start = at;
    this.at = at;
    this.end = end;
  }

  /** A walk over the same range, from its start. */
  again(): RecordWalk {
    return new RecordWalk(this.bytes, this.start, this.end);
  }

  /** Walks `count` records, which must fill the range exactly. Returns what is wrong, or undefined. */
  run(count: number): string | undefined {
    for (this.index = 0; this.index < count; this.index++) {
      const wrong = this.record();
      if (wrong !== undefined) return wrong;
    }
    return this.at === this.end ? undefined : `${this.end - this.at} bytes after the last record`;
  }

  /** Like `run`, in steps of well under a millisecond. */
  *runInSteps(count: number): Generator<void, string | undefined> {
    this.headersMax = STEP_HEADERS;
    let stepEnd = this.at + STEP_BYTES;
    for (this.index = 0; this.index < count; this.index++) {
      const wrong = this.record() ?? (this.skipped === null ? undefined : yield* this.skippedHeaders(this.skipped));
      if (wrong !== undefined) return wrong;
      if (this.at < stepEnd) continue;
      stepEnd = this.at + STEP_BYTES;
      yield;
    }
    return this.at === this.end ? undefined : `${this.end - this.at} bytes after the last record`;
  }

  private *skippedHeaders({ at, count }: { at: number; count: number }): Generator<void, string | undefined> {
    const end = this.at;
    this.skipped = null;
    this.at = at;
    for (let left = count; left > 0; left -= STEP_HEADERS) {
      if (!this.headers(Math.min(left, STEP_HEADERS), end)) return MALFORMED_HEADERS;
      yield;
    }
    return this.at === end ? undefined : WRONG_LENGTH;
  }

  /** Goes to the next record, after `run` has accepted all. The fields then describe this record alone. */
  step(index: number): void {
    this.index = index;
    this.keylessIndex = -1;
    this.timestampDeltaMax = Number.NEGATIVE_INFINITY;
    this.timestampDeltaMin = Number.POSITIVE_INFINITY;
    this.headersMax = 0;
    this.record();
  }

  private record(): string | undefined {
    const length = this.varint();
    const end = this.at + length;
    if (this.isBroken || length < 0 || end > this.end) return `record of ${length} bytes extends beyond its batch`;
    this.at++;
    const timestampDelta = this.varlong();
    const offsetDelta = this.varint();
    const keyLength = this.varint();
    if (keyLength > 0) this.at += keyLength;
    const valueLength = this.varint();
    if (valueLength >= 0) {
      this.at += valueLength;
      this.hasValues = true;
    }
    const headers = this.varint();
    if (this.isBroken || this.at > end) return "record is truncated or has a malformed varint";
    if (keyLength < -1 || valueLength < -1 || headers < 0) return "record with a negative length";
    if (offsetDelta !== this.index) return `offset delta ${offsetDelta}, expected ${this.index}`;
    if (headers > this.headersMax) {
      this.skipped = { at: this.at, count: headers };
      this.at = end;
    } else if (headers > 0 && !this.headers(headers, end)) return MALFORMED_HEADERS;
    if (this.at !== end) return WRONG_LENGTH;
    if (keyLength === -1 && this.keylessIndex < 0) this.keylessIndex = this.index;
    if (length > this.lengthMax) this.lengthMax = length;
    if (timestampDelta > this.timestampDeltaMax) this.timestampDeltaMax = timestampDelta;
    if (timestampDelta < this.timestampDeltaMin) this.timestampDeltaMin = timestampDelta;
    return undefined;
  }

  private headers(count: number, end: number): boolean {
    for (let left = count; left > 0; left--) {
      const keyLength = this.varint();
      if (keyLength < 0 || this.at + keyLength > end) return false;
      this.at += keyLength;
      const valueLength = this.varint();
      if (valueLength > 0) this.at += valueLength;
      if (this.isBroken || valueLength < -1 || this.at > end) return false;
    }
    return true;
  }

  /** A zigzag-coded number of at most 32 bits. Nearly all have one or two bytes, which need no loop. */
  private varint(): number {
    const { bytes, at } = this;
    if (at + 2 <= this.end) {
      const first = bytes[at]!;
      if (first < 128) {
        this.at = at + 1;
        return (first >>> 1) ^ -(first & 1);
      }
      const second = bytes[at + 1]!;
      if (second < 128) {
        this.at = at + 2;
        const value = (first & 127) | (second << 7);
        return (value >>> 1) ^ -(value & 1);
      }
    }
    return this.longVarint();
  }

  private longVarint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      if (this.at >= this.end) break;
      const byte = this.bytes[this.at++]!;
      if (shift === 28 && byte > 15) break;
      value |= (byte & 127) << shift;
      if (byte < 128) return (value >>> 1) ^ -(value & 1);
    }
    this.isBroken = true;
    return 0;
  }

  /** A zigzag-coded number of at most 64 bits. Precise up to 2^53, which is enough for timestamps. */
  private varlong(): number {
    const first = this.at < this.end ? this.bytes[this.at]! : 128;
    if (first < 128) {
      this.at++;
      return (first >>> 1) ^ -(first & 1);
    }
    let value = 0;
    let scale = 1;
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.at >= this.end) break;
      const byte = this.bytes[this.at++]!;
      if (shift === 63 && byte > 1) break;
      value += (byte & 127) * scale;
      if (byte < 128) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
      scale *= 128;
    }
    this.isBroken = true;
    return 0;
  }
}
