import type { ReadRecord } from "../../../../client/consumer/read-record.ts";
import type { Decoding } from "../../../../client/schemas/decoding.ts";
import type { RegistrySettings } from "../../../../client/schemas/registry-settings.ts";
import { SchemaDecoder } from "../../../../client/schemas/schema-decoder.ts";
import { framingOf } from "../../../../client/schemas/wire-format.ts";

export interface Decoded {
  readonly key: Decoding;
  readonly value: Decoding;
}

export const PLAIN: Decoded = { key: { kind: "plain" }, value: { kind: "plain" } };
const WAIT_MS = 100;
const TOPICS_MAX = 8;

/** Decodes records without waiting for the registry, so that a slow registry does not occupy the worker. */
export class Decoder {
  readonly #registry: RegistrySettings | null;
  /** By topic, so that the failures of one topic neither suspend requests for another nor appear in its errors. */
  readonly #decoders = new Map<string, SchemaDecoder>();
  #loading: Promise<unknown> | null = null;

  constructor(registry: RegistrySettings | null) {
    this.#registry = registry;
  }

  get hasRegistry(): boolean {
    return this.#registry !== null;
  }

  /** Null while a schema is being loaded: the job then ends, and the main thread sends the rest of it again. */
  decode(record: ReadRecord): Decoded | null {
    if (this.#registry === null || !mayNameSchema(record)) return PLAIN;
    const schemas = this.#decoders.get(record.topic) ?? this.#add(record.topic, new SchemaDecoder(this.#registry));
    const [key, value] = [schemas.decodeCached(record, "key"), schemas.decodeCached(record, "value")];
    if (key !== null && value !== null) return { key, value };
    this.#loading = schemas.decode(record, key === null ? "key" : "value");
    return null;
  }

  #add(topic: string, decoder: SchemaDecoder): SchemaDecoder {
    if (this.#decoders.size === TOPICS_MAX) this.#decoders.delete(this.#decoders.keys().next().value!);
    this.#decoders.set(topic, decoder);
    return decoder;
  }

  /** Gives the schema that the last job lacked some time to arrive. */
  async awaitBriefly(): Promise<void> {
    const loading = this.#loading;
    if (loading === null) return;
    this.#loading = null;
    const waited = Promise.withResolvers<void>();
    const timer = setTimeout(waited.resolve, WAIT_MS);
    await Promise.race([loading, waited.promise]);
    clearTimeout(timer);
  }
}

const mayNameSchema = (record: ReadRecord): boolean =>
  framingOf(record, "value") !== null || framingOf(record, "key") !== null;
