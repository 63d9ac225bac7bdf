import { setTimeout as delay } from "node:timers/promises";
import { TidemarkError } from "#base/errors.ts";
import type { KafkaClient } from "../../client/kafka-client.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";
import { BuiltInRegistry, hasBuiltInRegistry } from "../../client/schemas/built-in-registry.ts";
import type { Decoding } from "../../client/schemas/decoding.ts";
import type { SchemaEncoder } from "../../client/schemas/encoding/schema-encoder.ts";
import { externalCatalog } from "../../client/schemas/registry-client.ts";
import type { RegistrySettings } from "../../client/schemas/registry-settings.ts";
import type { BuiltInSource, SchemaDecoder } from "../../client/schemas/schema-decoder.ts";
import type { SchemaCatalog, SchemaSelector } from "../../client/schemas/schema-selection.ts";
import { framingOf, RECORD_PARTS, type RecordPart } from "../../client/schemas/wire-format.ts";
import { warn } from "../terminal/exit.ts";

/** How long an unresponsive registry can delay the exit. It never delays records without a schema. */
const LOOKUP_WAIT_MS = 2000;

export interface SchemaOptions {
  readonly keySchema?: SchemaSelector;
  readonly valueSchema?: SchemaSelector;
  readonly keyMessage?: string;
  readonly valueMessage?: string;
  readonly avroJson?: boolean;
}

interface Registry {
  readonly catalog: SchemaCatalog;
  readonly source: RegistrySettings | BuiltInSource;
}

/** The external registry takes precedence. Connections stay open until the process exits. */
function registryOf(kafka: KafkaClient, external: RegistrySettings | null): Registry | null {
  if (external !== null)
    return { catalog: externalCatalog({ settings: external, clock: kafka.clock }), source: external };
  if (!hasBuiltInRegistry(kafka)) return null;
  const catalog = new BuiltInRegistry(kafka);
  return { catalog, source: { load: (request) => catalog.load(request), isExhaustive: true } };
}

/** The use that one run of `produce` makes of a schema registry. Parsers are loaded only when they are needed. */
export class TopicSchemas {
  readonly encoders: Partial<Record<RecordPart, SchemaEncoder>> = {};
  readonly #topic: string;
  readonly #external: RegistrySettings | null;
  #registry: Registry | null = null;
  #decoder: SchemaDecoder | null = null;
  readonly #lookups: Partial<Record<RecordPart, Promise<void>>> = {};

  constructor(topic: string, external: RegistrySettings | null) {
    this.#topic = topic;
    this.#external = external;
  }

  /** Loads the selected schemas. The client must have connected. @throws TidemarkError */
  async open(kafka: KafkaClient, options: SchemaOptions): Promise<void> {
    this.#registry = registryOf(kafka, this.#external);
    for (const part of RECORD_PARTS) {
      const selector = options[`${part}Schema`];
      if (selector === undefined) continue;
      if (this.#registry === null) {
        throw new TidemarkError(
          "BAD_INPUT",
          `--${part}-schema requires --schema-registry, because the cluster's schema registry is off`,
        );
      }
      const subject = `${this.#topic}-${part}`;
      const schema = await this.#registry.catalog.select(subject, selector);
      if (schema.isForeign) warn(`schema ${schema.id} is registered only for other subjects than ${subject}`);
      const { SchemaEncoder } = await import("../../client/schemas/encoding/schema-encoder.ts");
      const [message, isAvroJson] = [options[`${part}Message`] ?? null, options.avroJson === true];
      this.encoders[part] = await SchemaEncoder.of({ schema, part, message, isAvroJson, warn });
    }
  }

  /** @param topic  The topic that the record was read from, which selects the context of its id. */
  async decode(record: NewRecord, part: RecordPart, topic = this.#topic): Promise<Decoding> {
    if (this.#registry === null) return { kind: "plain", reason: "there is no schema registry; add --schema-registry" };
    if (this.#decoder === null) {
      const { SchemaDecoder } = await import("../../client/schemas/schema-decoder.ts");
      this.#decoder = new SchemaDecoder(this.#registry.source);
    }
    return await this.#decoder.decode({ ...record, topic }, part);
  }

  /** Warns once for each part that has no schema id although the topic has a subject for it. */
  checkRawBytes(record: NewRecord): void {
    if (this.#registry === null) return;
    for (const part of RECORD_PARTS) {
      if (this.#lookups[part] !== undefined || record[part] === null || framingOf(record, part) !== null) continue;
      this.#lookups[part] = this.#warnIfSubjectExists(this.#registry.catalog, part);
    }
  }

  async awaitWarnings(): Promise<void> {
    await Promise.race([Promise.all(Object.values(this.#lookups)), delay(LOOKUP_WAIT_MS)]);
  }

  async #warnIfSubjectExists(catalog: SchemaCatalog, part: RecordPart): Promise<void> {
    const subject = `${this.#topic}-${part}`;
    if (!(await catalog.hasSubject(subject))) return;
    const problem = `subject ${subject} exists, but ${part}s are written without a schema, which can stop consumers`;
    const advice = this.encoders[part] ? `remove ${part}Base64` : `add --${part}-schema latest`;
    warn(`${problem}; to encode JSON, ${advice}`);
  }
}
