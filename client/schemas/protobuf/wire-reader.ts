import { ByteReader } from "../byte-reader.ts";
import { checkDepth, reject, VALUES_MAX } from "#schemas/limits.ts";

export const VARINT = 0;
export const FIXED_64 = 1;
export const LENGTH_DELIMITED = 2;
export const START_GROUP = 3;
export const END_GROUP = 4;
export const FIXED_32 = 5;

/** The bytes of one encoded field, without its tag, its length or the tag that ends a group. */
export interface Span {
  readonly wireType: number;
  readonly start: number;
  readonly end: number;
}

/** The occurrences of each field number in a message, in their encoded order. */
export type WireFields = ReadonlyMap<number, readonly Span[]>;

/** Splits Protobuf messages into their fields, without a schema. */
export class WireReader {
  readonly #bytes: Buffer;
  #fieldCount = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get whole(): Span {
    return { wireType: LENGTH_DELIMITED, start: 0, end: this.#bytes.length };
  }

  readerOf(span: Span): ByteReader {
    return new ByteReader(this.#bytes, span);
  }

  /** Empty if the field is absent. */
  bytesOf(span: Span | undefined): Buffer {
    return this.#bytes.subarray(span?.start ?? 0, span?.end ?? 0);
  }

  /** A field of the type int32, int64 or bool. Zero if it is absent. */
  integerOf(span: Span | undefined): bigint {
    if (span === undefined) return 0n;
    if (span.wireType !== VARINT) reject(`an integer has the wire type ${span.wireType}`);
    return BigInt.asIntN(64, BigInt(this.readerOf(span).varint()));
  }

  /** Several occurrences of a message are merged into one, as Protobuf specifies. */
  fieldsOf(occurrences: readonly Span[], depth: number): WireFields {
    checkDepth(depth);
    const fields = new Map<number, Span[]>();
    for (const occurrence of occurrences) {
      if (occurrence.wireType !== LENGTH_DELIMITED && occurrence.wireType !== START_GROUP) {
        reject(`a message has the wire type ${occurrence.wireType}`);
      }
      for (const reader = this.readerOf(occurrence); reader.at < reader.end;) {
        const tag = this.#tag(reader);
        const span = this.#span(reader, tag, depth);
        const spans = fields.get(tag >>> 3);
        if (spans === undefined) fields.set(tag >>> 3, [span]);
        else spans.push(span);
      }
    }
    return fields;
  }

  #tag(reader: ByteReader): number {
    if (++this.#fieldCount > VALUES_MAX) reject(`it has more than ${VALUES_MAX} fields`);
    const tag = reader.varint();
    return tag < 8 || tag > 0xffff_ffff ? reject("it has an invalid field number") : Number(tag);
  }

  #span(reader: ByteReader, tag: number, depth: number): Span {
    const wireType = tag & 7;
    let start = reader.at;
    if (wireType === VARINT) reader.varint();
    else if (wireType === FIXED_64) reader.skip(8);
    else if (wireType === FIXED_32) reader.skip(4);
    else if (wireType === LENGTH_DELIMITED) start = reader.skip(reader.varint());
    else if (wireType === START_GROUP) return { wireType, start, end: this.#skipGroup(reader, tag, depth + 1) };
    else reject(`field ${tag >>> 3} has the invalid wire type ${wireType}`);
    return { wireType, start, end: reader.at };
  }

  /** Returns the position of the tag that ends the group. */
  #skipGroup(reader: ByteReader, startTag: number, depth: number): number {
    checkDepth(depth);
    for (;;) {
      const end = reader.at;
      const tag = this.#tag(reader);
      if (tag === startTag - START_GROUP + END_GROUP) return end;
      this.#span(reader, tag, depth);
    }
  }
}
