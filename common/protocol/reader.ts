import type { TopicId } from "../base/ids.ts";
import { MalformedError } from "./malformed.ts";
import { recentText, recentUuid } from "./recent-strings.ts";

/** All arrays of a message together have at most so many elements, so that a small request cannot fill the heap. */
const MAX_ELEMENTS = 1_000_000;
const TWO_32 = 4_294_967_296;
const MAX_STRING_BYTES = 32_767;
/** V8 hashes a longer string by its length alone, so a Map of such strings is quadratic. They count eightfold. */
const HASHED_LENGTH_MAX = 16_383;

/**
 * Reads the protocol's primitive types from `bytes[at, end)`. Throws MalformedError, and no other error, when the bytes
 * end too early or are invalid. Byte strings are views on `bytes`, not copies.
 * Source: Kafka protocol guide, "Protocol Primitive Types"; KIP-482 for the compact forms.
 */
export class Reader {
  readonly bytes: Buffer;
  at: number;
  readonly end: number;
  elementsLeft = MAX_ELEMENTS;
  // What was read so far, and its limits (request-limits.ts).
  entries = 0;
  entriesMax = MAX_ELEMENTS;
  textBytes = 0;
  textBytesMax = 0x3fff_ffff;
  repeatedTextBytes = 0;

  constructor(bytes: Uint8Array, at = 0, end = bytes.length) {
    this.bytes = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.at = at;
    this.end = end;
  }

  /** Bytes not read yet. */
  get remaining(): number {
    return this.end - this.at;
  }

  int8(): number {
    return (this.uint8() << 24) >> 24;
  }

  uint8(): number {
    if (this.at >= this.end) this.truncated(1);
    return this.bytes[this.at++]!;
  }

  boolean(): boolean {
    return this.uint8() !== 0;
  }

  int16(): number {
    return (this.uint16() << 16) >> 16;
  }

  uint16(): number {
    const { at, bytes } = this;
    if (at + 2 > this.end) this.truncated(2);
    this.at = at + 2;
    return (bytes[at]! << 8) | bytes[at + 1]!;
  }

  int32(): number {
    const { at, bytes } = this;
    if (at + 4 > this.end) this.truncated(4);
    this.at = at + 4;
    return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  /**
   * A signed 64-bit integer as a number. Greater values than 2^53−1 become 2^53−1: an offset of that size lies beyond
   * the end of every log in any case. The same holds for negative values. The writer turns both back into the ends of
   * int64.
   */
  int64(): number {
    const high = this.int32();
    return this.int64Of(high, this.int32());
  }

  /** For compiled readers: see `int64`. */
  int64Of(high: number, low: number): number {
    const value = high * TWO_32 + (low >>> 0);
    if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
    return value < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : value;
  }

  float64(): number {
    if (this.at + 8 > this.end) this.truncated(8);
    this.at += 8;
    return this.bytes.readDoubleBE(this.at - 8);
  }

  /** 16 bytes as 32 lower-case hexadecimal digits. */
  uuid(): TopicId {
    return recentUuid(this.bytes, this.skip(16)) as TopicId;
  }

  /** Returns the position of the skipped bytes. */
  skip(sizeBytes: number): number {
    const { at } = this;
    if (at + sizeBytes > this.end) this.truncated(sizeBytes);
    this.at = at + sizeBytes;
    return at;
  }

  /** An unsigned LEB128 integer of at most 32 bits; a sixth byte or bits beyond the 32nd are refused. */
  uvarint(): number {
    const { bytes, end } = this;
    let at = this.at;
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      if (at >= end) this.truncated(1);
      const byte = bytes[at++]!;
      if (shift === 28 && byte > 15) break;
      value |= (byte & 127) << shift;
      if (byte < 128) {
        this.at = at;
        return value >>> 0;
      }
    }
    throw new MalformedError("varint of more than 32 bits");
  }

  /** A zigzag-coded signed varint of at most 32 bits. */
  varint(): number {
    const value = this.uvarint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** A zigzag-coded signed varint of at most 64 bits, saturating like {@link int64}. */
  varlong(): number {
    const { bytes, end } = this;
    let at = this.at;
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (at >= end) this.truncated(1);
      const byte = bytes[at++]!;
      if (shift === 63 && byte > 1) break;
      const bits = byte & 127;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= (bits & 15) << 28;
        high = bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte < 128) {
        this.at = at;
        return unzigzag(low >>> 0, high >>> 0);
      }
    }
    throw new MalformedError("varlong of more than 64 bits");
  }

  string(): string {
    return this.text(this.notNull(this.int16()));
  }

  nullableString(): string | null {
    const length = this.int16();
    return length === -1 ? null : this.text(length);
  }

  compactString(): string {
    return this.text(this.notNull(this.uvarint() - 1));
  }

  compactNullableString(): string | null {
    const length = this.uvarint() - 1;
    return length === -1 ? null : this.text(length);
  }

  bytesView(): Uint8Array {
    return this.view(this.notNull(this.int32()));
  }

  nullableBytesView(): Uint8Array | null {
    const length = this.int32();
    return length === -1 ? null : this.view(length);
  }

  compactBytesView(): Uint8Array {
    return this.view(this.notNull(this.uvarint() - 1));
  }

  compactNullableBytesView(): Uint8Array | null {
    const length = this.uvarint() - 1;
    return length === -1 ? null : this.view(length);
  }

  /** The number of elements of an array; −1 for null. Each element takes `leastBytes` or more. */
  nullableCount(leastBytes: number): number {
    return this.checkedCount(this.int32(), leastBytes);
  }

  count(leastBytes: number): number {
    return this.checkedCount(this.notNull(this.int32()), leastBytes);
  }

  compactNullableCount(leastBytes: number): number {
    return this.checkedCount(this.uvarint() - 1, leastBytes);
  }

  compactCount(leastBytes: number): number {
    return this.checkedCount(this.notNull(this.uvarint() - 1), leastBytes);
  }

  /** Counts the elements of an array as entries; −1 stands for a null array. */
  addEntries(count: number): void {
    if (count <= 0) return;
    this.entries += count;
    if (this.entries > this.entriesMax) throw new MalformedError(`more than ${this.entriesMax} entries in one message`);
  }

  /** The number of tagged fields of a struct. */
  tagCount(): number {
    if (this.at < this.end && this.bytes[this.at] === 0) {
      this.at++;
      return 0;
    }
    const count = this.uvarint();
    if (count > this.end - this.at) this.truncated(count);
    this.addEntries(count);
    return count;
  }

  /** Reads a nullable struct's presence byte: -1 is null, 1 is present. */
  isPresent(): boolean {
    const marker = this.int8();
    if (marker !== 1 && marker !== -1) throw new MalformedError(`presence marker ${marker} must be 1 or -1`);
    return marker === 1;
  }

  /** Reads a tagged field's size and returns the position where the field must end. */
  tagEnd(): number {
    const size = this.uvarint();
    if (size > this.end - this.at) this.truncated(size);
    return this.at + size;
  }

  /** Checks that a tagged field has the size that it announced. */
  closeTag(end: number): void {
    if (this.at !== end) throw new MalformedError(`tagged field ends at byte ${this.at}, expected ${end}`);
  }

  /** Skips all tagged fields of a struct. */
  skipTags(): void {
    for (let left = this.tagCount(); left > 0; left--) {
      this.uvarint();
      this.at = this.tagEnd();
    }
  }

  private text(length: number): string {
    const { at, bytes } = this;
    if (length < 0 || length > MAX_STRING_BYTES) throw new MalformedError(`invalid string length ${length}`);
    if (length > this.end - at) this.truncated(length);
    this.at = at + length;
    this.textBytes += length;
    const value = recentText(bytes, at, length) ?? this.utf8(at, length);
    if (this.textBytes > this.textBytesMax) {
      throw new MalformedError(`more than ${this.textBytesMax} bytes of strings in one message`);
    }
    return value;
  }

  /** Each byte that is no UTF-8 becomes a character of three bytes. What is read here must fit when it is written. */
  private utf8(at: number, length: number): string {
    const value = this.bytes.toString("utf8", at, at + length);
    if (value.includes("\ufffd")) this.textBytes += 2 * length;
    if (length > HASHED_LENGTH_MAX) this.textBytes += 7 * length;
    if (length > MAX_STRING_BYTES / 3 && Buffer.byteLength(value) > MAX_STRING_BYTES) {
      throw new MalformedError(`string of ${length} bytes is not valid UTF-8`);
    }
    return value;
  }

  private view(length: number): Uint8Array {
    if (length < 0) throw new MalformedError(`invalid byte string length ${length}`);
    if (length > this.end - this.at) this.truncated(length);
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  private notNull(length: number): number {
    if (length === -1) throw new MalformedError("null in a non-nullable field");
    return length;
  }

  private checkedCount(count: number, leastBytes: number): number {
    if (count === -1) return count;
    if (count < -1) throw new MalformedError(`invalid array length ${count}`);
    if (count * leastBytes > this.end - this.at) this.truncated(count * leastBytes);
    this.elementsLeft -= count;
    if (this.elementsLeft < 0) throw new MalformedError(`more than ${MAX_ELEMENTS} array elements in one message`);
    return count;
  }

  private truncated(needed: number): never {
    throw new MalformedError(`${needed} bytes needed at byte ${this.at}, ${this.end - this.at} left`);
  }
}

function unzigzag(low: number, high: number): number {
  const magnitude = (high >>> 1) * TWO_32 + ((((high & 1) << 31) | (low >>> 1)) >>> 0);
  if (magnitude >= Number.MAX_SAFE_INTEGER) {
    return (low & 1) === 1 ? Number.MIN_SAFE_INTEGER : Number.MAX_SAFE_INTEGER;
  }
  return (low & 1) === 1 ? -magnitude - 1 : magnitude;
}
