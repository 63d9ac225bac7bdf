import { assert } from "../base/assert.ts";
import { type Chunk, isInMemory } from "../base/file-range.ts";
import { digitValue } from "./hexadecimal.ts";

const TWO_32 = 4_294_967_296;
const FIRST_CAPACITY_BYTES = 256;
const MAX_STRING_BYTES = 32_767;
/** Byte strings of this size and more are passed on as views. For smaller ones a copy is cheaper than another chunk. */
const VIEW_BYTES_MIN = 1024;
/** Up to this length, encoding ASCII here is faster than a call into the runtime. */
const SHORT_STRING_BYTES = 24;

/** A byte string, in one piece or in several. */
export type BytesDraft = Uint8Array | readonly Chunk[];

function lengthOf(value: BytesDraft): number {
  if (value instanceof Uint8Array) return value.length;
  let length = 0;
  for (const part of value) length += part.length;
  return length;
}

const dataViewOf = (bytes: Buffer): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** A buffer that one writer after the other borrows, so that none has to grow its own buffer step by step. */
export class Scratch {
  readonly bytes: Buffer;
  readonly data: DataView;

  constructor(sizeBytes: number) {
    this.bytes = Buffer.allocUnsafeSlow(sizeBytes);
    this.data = dataViewOf(this.bytes);
  }
}

interface Splice {
  /** Position in the writer's own bytes before which the view goes. */
  readonly at: number;
  readonly view: Chunk;
}

/**
 * Writes the protocol's primitive types into one growing buffer. Long byte strings are not copied: {@link chunks}
 * returns them as views, between the written bytes.
 * Source: Kafka protocol guide, "Protocol Primitive Types"; KIP-482 for the compact forms.
 */
export class Writer {
  private bytes: Buffer;
  private dataOfBytes: DataView | undefined;
  private at = 0;
  private splices: Splice[] | undefined;
  private splicedBytes = 0;
  /**
   * A string that is too long is cut off, where that would otherwise be a bug. For responses: error messages quote what
   * clients have sent.
   */
  cutsStrings = false;
  /** Copies all bytes, also long ones. For records: a tagged field can hold no views. */
  copiesBytes = false;

  /** @param start  the initial capacity in bytes, or a buffer to borrow until `detach`. */
  constructor(start: number | Scratch = FIRST_CAPACITY_BYTES) {
    this.bytes = typeof start === "number" ? Buffer.allocUnsafe(start) : start.bytes;
    this.dataOfBytes = typeof start === "number" ? undefined : start.data;
  }

  /** Copies the written bytes out of `scratch`, unless they have outgrown it. */
  detach(scratch: Scratch): void {
    if (this.bytes === scratch.bytes) this.moveTo(Buffer.allocUnsafe(this.at));
  }

  /** For compiled writers: the buffer that the positions from `reserve` refer to, until the next write. */
  get data(): DataView {
    this.dataOfBytes ??= dataViewOf(this.bytes);
    return this.dataOfBytes;
  }

  /** Bytes written so far, with the views. */
  get sizeBytes(): number {
    return this.at + this.splicedBytes;
  }

  /** Everything that was written so far, in order. It must not include a file range. */
  chunks(): Uint8Array[] {
    const chunks = this.chunksWithRanges();
    assert(chunks.every(isInMemory), "only a response to a client's connection has file ranges");
    return chunks;
  }

  chunksWithRanges(): Chunk[] {
    const { bytes, at: end } = this;
    if (this.splices === undefined) return [end === bytes.length ? bytes : bytes.subarray(0, end)];
    const chunks: Chunk[] = [];
    let from = 0;
    for (const { at, view } of this.splices) {
      if (at > from) chunks.push(bytes.subarray(from, at));
      chunks.push(view);
      from = at;
    }
    if (end > from) chunks.push(bytes.subarray(from, end));
    return chunks;
  }

  int8(value: number): void {
    const at = this.reserve(1);
    this.bytes[at] = value;
  }

  boolean(value: boolean): void {
    this.int8(value ? 1 : 0);
  }

  int16(value: number): void {
    const at = this.reserve(2);
    this.bytes[at] = value >> 8;
    this.bytes[at + 1] = value;
  }

  uint16(value: number): void {
    this.int16(value);
  }

  int32(value: number): void {
    const at = this.reserve(4);
    this.putInt32(at, value);
  }

  uint32(value: number): void {
    this.int32(value | 0);
  }

  /** Writes a whole number within ±(2^53−1). The two ends are written as the ends of int64; see `Reader.int64`. */
  int64(value: number): void {
    this.putInt64(this.reserve(8), value);
  }

  /** For compiled writers: `int64` at a position from `reserve`. */
  putInt64(at: number, value: number): void {
    assert(Number.isSafeInteger(value), "an int64 is written from a safe integer");
    if (value === Number.MAX_SAFE_INTEGER) this.putHalves(at, 0x7fffffff, -1);
    else if (value === Number.MIN_SAFE_INTEGER) this.putHalves(at, 0x80000000 | 0, 0);
    else this.putHalves(at, Math.floor(value / TWO_32), value | 0);
  }

  float64(value: number): void {
    const at = this.reserve(8);
    this.bytes.writeDoubleBE(value, at);
  }

  /** Writes 32 lower-case hexadecimal digits as 16 bytes. */
  uuid(value: string): void {
    assert(value.length === 32, "a UUID has 32 hexadecimal digits");
    const at = this.reserve(16);
    for (let i = 0; i < 16; i++) {
      const high = digitValue(value.charCodeAt(2 * i));
      const low = digitValue(value.charCodeAt(2 * i + 1));
      assert(high >= 0 && low >= 0, "a UUID has 32 hexadecimal digits");
      this.bytes[at + i] = (high << 4) | low;
    }
  }

  /** Writes an unsigned LEB128 integer, 0 … 2^32−1. */
  uvarint(value: number): void {
    let rest = value >>> 0;
    while (rest > 127) {
      this.int8((rest & 127) | 128);
      rest >>>= 7;
    }
    this.int8(rest);
  }

  /** Writes a signed 32-bit integer in zigzag form. */
  varint(value: number): void {
    this.uvarint((value << 1) ^ (value >> 31));
  }

  /** Writes a signed safe integer in zigzag form, up to ten bytes. */
  varlong(value: number): void {
    assert(Number.isSafeInteger(value), "a varlong is written from a safe integer");
    const magnitude = value < 0 ? -(value + 1) : value;
    let low = ((magnitude % TWO_32) << 1) | (value < 0 ? 1 : 0);
    let high = (Math.floor(magnitude / TWO_32) << 1) | ((magnitude % TWO_32) >>> 31);
    while (high !== 0 || low >>> 0 > 127) {
      this.int8((low & 127) | 128);
      low = (low >>> 7) | (high << 25);
      high >>>= 7;
    }
    this.int8(low);
  }

  string(value: string): void {
    const at = this.reserve(2);
    const length = this.text(value);
    this.bytes[at] = length >> 8;
    this.bytes[at + 1] = length;
  }

  nullableString(value: string | null): void {
    if (value === null) this.int16(-1);
    else this.string(value);
  }

  compactString(value: string): void {
    const at = this.at;
    // Nearly every length takes one byte. A longer string is moved when its length is known.
    this.reserve(1);
    const length = this.text(value);
    this.fillSize(at, length + 1);
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.int8(0);
    else this.compactString(value);
  }

  bytesView(value: BytesDraft): void {
    this.int32(lengthOf(value));
    this.view(value);
  }

  nullableBytesView(value: BytesDraft | null): void {
    if (value === null) this.int32(-1);
    else this.bytesView(value);
  }

  compactBytesView(value: BytesDraft): void {
    this.uvarint(lengthOf(value) + 1);
    this.view(value);
  }

  compactNullableBytesView(value: BytesDraft | null): void {
    if (value === null) this.int8(0);
    else if (value.length === 0) this.int8(1);
    else this.compactBytesView(value);
  }

  /** Begins a tagged field. {@link closeTag} writes its size. */
  openTag(tag: number): number {
    this.uvarint(tag);
    return this.reserve(1);
  }

  closeTag(opened: number): void {
    this.fillSize(opened, this.at - opened - 1);
  }

  /** Copies `value` into the buffer whatever its length. */
  raw(value: Uint8Array): void {
    const at = this.reserve(value.length);
    this.bytes.set(value, at);
  }

  /** Overwrites four bytes that were written before. */
  patchInt32(at: number, value: number): void {
    this.putInt32(at, value);
  }

  /** Writes the bytes without a length. */
  view(value: BytesDraft): void {
    if (value instanceof Uint8Array) this.splice(value);
    else for (const part of value) this.splice(part);
  }

  private splice(value: Chunk): void {
    if (isInMemory(value) && (value.length < VIEW_BYTES_MIN || this.copiesBytes)) return this.raw(value);
    this.splices ??= [];
    this.splices.push({ at: this.at, view: value });
    this.splicedBytes += value.length;
  }

  /** Writes `value` as UTF-8 and returns its length in bytes. */
  private text(value: string): number {
    const isShort = value.length <= SHORT_STRING_BYTES;
    const at = this.at;
    this.reserve(value.length * 3);
    let length = 0;
    if (isShort) {
      while (length < value.length) {
        const code = value.charCodeAt(length);
        if (code > 127) break;
        this.bytes[at + length++] = code;
      }
    }
    if (!isShort || length < value.length) length = this.bytes.write(value, at, "utf8");
    if (length > MAX_STRING_BYTES && this.cutsStrings) {
      length = MAX_STRING_BYTES;
      // Not within a character.
      while ((this.bytes[at + length]! & 0xc0) === 0x80) length--;
    }
    assert(length <= MAX_STRING_BYTES, "a string has at most 32,767 bytes");
    this.at = at + length;
    return length;
  }

  /** Writes `size` as uvarint at `at`, where one byte is free. Moves the bytes behind it when `size` takes more. */
  private fillSize(at: number, size: number): void {
    if (size < 128) {
      this.bytes[at] = size;
      return;
    }
    const end = this.at;
    const extra = uvarintBytes(size) - 1;
    this.reserve(extra);
    this.bytes.copyWithin(at + 1 + extra, at + 1, end);
    this.at = at;
    this.uvarint(size);
    this.at = end + extra;
  }

  private putInt32(at: number, value: number): void {
    const { bytes } = this;
    bytes[at] = value >> 24;
    bytes[at + 1] = value >> 16;
    bytes[at + 2] = value >> 8;
    bytes[at + 3] = value;
  }

  private putHalves(at: number, high: number, low: number): void {
    this.putInt32(at, high);
    this.putInt32(at + 4, low);
  }

  /** Returns the position of `sizeBytes` new bytes, which the caller fills. */
  reserve(sizeBytes: number): number {
    const at = this.at;
    const needed = at + sizeBytes;
    if (needed > this.bytes.length) this.moveTo(Buffer.allocUnsafe(Math.max(needed, this.bytes.length * 2)));
    this.at = needed;
    return at;
  }

  private moveTo(bytes: Buffer): void {
    this.bytes.copy(bytes, 0, 0, this.at);
    this.bytes = bytes;
    this.dataOfBytes = undefined;
  }
}

/** Bytes that `value` (0 … 2^32−1) takes as uvarint. */
export function uvarintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value >>> 7; rest > 0; rest >>>= 7) bytes++;
  return bytes;
}
