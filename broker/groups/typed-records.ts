import type { StoredRecord } from "../coordination/coordinator-log.ts";
import { compileReader, compileWriter } from "#protocol/codec.ts";
import { MalformedError } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import type { Shape } from "#protocol/schema.ts";
import { Writer } from "#protocol/writer.ts";

const VERSION = 0;

/**
 * Records of `__consumer_offsets` as later protocols have them: a key begins with the record's type, a value with its
 * version, which is 0 for all.
 */
export class TypedRecords<Kind extends string> {
  readonly #types: Readonly<Record<Kind, number>>;
  readonly #kinds: ReadonlyMap<number, Kind>;
  readonly #keys: ReadonlyMap<Kind, Codec>;
  readonly #values: ReadonlyMap<Kind, Codec>;

  constructor(of: {
    readonly types: Readonly<Record<Kind, number>>;
    readonly keys: Readonly<Record<Kind, Shape>>;
    readonly values: Readonly<Record<Kind, Shape>>;
  }) {
    const kinds = Object.keys(of.types) as Kind[];
    this.#types = of.types;
    this.#kinds = new Map(kinds.map((kind) => [of.types[kind], kind]));
    this.#keys = new Map(kinds.map((kind) => [kind, codecOf(of.keys[kind], `${kind} key`, false)]));
    this.#values = new Map(kinds.map((kind) => [kind, codecOf(of.values[kind], `${kind} value`, true)]));
  }

  /** A null value deletes what the key names. */
  record(kind: Kind, key: object, value: object | null): StoredRecord {
    return {
      key: written(this.#keys.get(kind)!, this.#types[kind], key),
      value: value === null ? null : written(this.#values.get(kind)!, VERSION, value),
    };
  }

  /** Null: the record is of another type. @throws MalformedError */
  read(keyBytes: Uint8Array, valueBytes: Uint8Array): { kind: Kind; key: unknown; value: unknown } | null {
    const [keyReader, valueReader] = [new Reader(keyBytes), new Reader(valueBytes)];
    const kind = this.#kinds.get(keyReader.int16());
    if (kind === undefined) return null;
    const key = this.#keys.get(kind)!.read(keyReader);
    const version = valueReader.int16();
    if (version !== VERSION)
      throw new MalformedError(`unsupported value version ${version}; the supported version is ${VERSION}`);
    return { kind, key, value: this.#values.get(kind)!.read(valueReader) };
  }
}

type Codec = ReturnType<typeof codecOf>;

function codecOf(shape: Shape, name: string, isFlexible: boolean) {
  const target = { name, version: VERSION, isFlexible };
  return { read: compileReader(shape, target), write: compileWriter(shape, target) };
}

function written({ write }: Codec, first: number, value: object): Uint8Array {
  const writer = new Writer();
  writer.copiesBytes = true;
  writer.int16(first);
  write(writer, value);
  return Buffer.concat(writer.chunks());
}
