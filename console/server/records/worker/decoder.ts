import type { ReadRecord } from "../../../../client/consumer/read-record.ts";
import type { Decoding } from "../../../../client/schemas/decoding.ts";
import type { RegistrySettings } from "../../../../client/schemas/registry-settings.ts";
import { SchemaDecoder } from "../../../../client/schemas/schema-decoder.ts";

export interface Decoded {
  readonly key: Decoding;
  readonly value: Decoding;
}

export const PLAIN: Decoded = { key: { kind: "plain" }, value: { kind: "plain" } };
const WAIT_MS = 100;

/** Decodes records without waiting for the registry, so that a slow registry does not occupy the worker. */
export class Decoder {
  readonly #schemas: SchemaDecoder | null;
  #loading: Promise<unknown> | null = null;

  constructor(registry: RegistrySettings | null) {
    this.#schemas = registry === null ? null : new SchemaDecoder(registry);
  }

  get hasRegistry(): boolean {
    return this.#schemas !== null;
  }

  /** Null while a schema is being loaded: the job then ends, and the main thread sends the rest of it again. */
  decode(record: ReadRecord): Decoded | null {
    const schemas = this.#schemas;
    if (schemas === null) return PLAIN;
    const [key, value] = [schemas.decodeCached(record, "key"), schemas.decodeCached(record, "value")];
    if (key !== null && value !== null) return { key, value };
    this.#loading = schemas.decode(record, key === null ? "key" : "value");
    return null;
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
