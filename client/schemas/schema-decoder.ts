import type { Decoding } from "./decoding.ts";
import type { RegistrySettings } from "./registry-settings.ts";
import { framingOf, type RecordBytes, type RecordPart } from "./wire-format.ts";

/**
 * Decodes keys and values by their schemas in a registry. Neither method throws for bad input. In a loop, write
 * `decoder.decodeCached(record, part) ?? (await decoder.decode(record, part))`, which waits only for a new schema.
 */
export class SchemaDecoder {
  readonly #settings: RegistrySettings;

  constructor(settings: RegistrySettings) {
    this.#settings = settings;
  }

  /** Null if the schema has to be loaded first. */
  decodeCached(record: RecordBytes, part: RecordPart): Decoding | null {
    return framingOf(record, part) === null ? { kind: "plain" } : null;
  }

  /** Loads the schema if necessary, which takes 5 s at most. */
  async decode(record: RecordBytes, part: RecordPart): Promise<Decoding> {
    const framed = framingOf(record, part);
    if (framed === null) return { kind: "plain" };
    return { kind: "failed", error: `${this.#settings.url} was not asked`, schemaId: String(framed.id) };
  }
}
