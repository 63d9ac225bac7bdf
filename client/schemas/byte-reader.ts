import { reject } from "#schemas/limits.ts";

/** Reads the encodings that Avro and Protobuf share. Every method rejects a read past `end`. */
export class ByteReader {
  readonly bytes: Buffer;
  at: number;
  readonly end: number;

  constructor(bytes: Buffer, { start = 0, end = bytes.length }: { start?: number; end?: number } = {}) {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
  }

  /** Returns the position of the first skipped byte. */
  skip(sizeBytes: number | bigint): number {
    if (sizeBytes < 0) reject("it has a negative length");
    if (sizeBytes > this.end - this.at) reject("it ends in the middle of a value");
    const start = this.at;
    this.at += Number(sizeBytes);
    return start;
  }

  take(sizeBytes: number | bigint): Buffer {
    return this.bytes.subarray(this.skip(sizeBytes), this.at);
  }

  text(sizeBytes: number | bigint): string {
    return this.bytes.toString("utf8", this.skip(sizeBytes), this.at);
  }

  /** An unsigned 64-bit integer. It is a bigint only if it exceeds 2^53 - 1. */
  varint(): number | bigint {
    let low = 0;
    for (let factor = 1; factor < 2 ** 49; factor *= 128) {
      const byte = this.#byte();
      low += (byte & 0x7f) * factor;
      if (byte < 0x80) return low;
    }
    let value = BigInt(low);
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      if (value >= 2n ** 64n) break;
      return value > Number.MAX_SAFE_INTEGER ? value : Number(value);
    }
    return reject("it has an integer of more than 64 bits");
  }

  /** A signed 64-bit integer in zigzag encoding. */
  zigzag(): number | bigint {
    const value = this.varint();
    if (typeof value === "bigint") return (value >> 1n) ^ -(value & 1n);
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  float(): number {
    return this.bytes.readFloatLE(this.skip(4));
  }

  double(): number {
    return this.bytes.readDoubleLE(this.skip(8));
  }

  #byte(): number {
    return this.at < this.end ? this.bytes[this.at++]! : reject("it ends in the middle of a value");
  }
}
