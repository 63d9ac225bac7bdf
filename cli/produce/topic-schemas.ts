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
import { addSchemaIds, emptySchemaIds } from "../../client/schemas/schema-ids.ts";
import type { SchemaCatalog, SchemaSelector } from "../../client/schemas/schema-selection.ts";
import { subjectWarnings } from "../../client/schemas/subject-check.ts";
import { RECORD_PARTS, type RecordPart } from "../../client/schemas/wire-format.ts";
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
  #kafka: KafkaClient | null = null;
  readonly #ids = emptySchemaIds();
  readonly #checkedIds = emptySchemaIds();
  readonly #warned = new Set<string>();
  #checks = Promise.resolve();

  constructor(topic: string, external: RegistrySettings | null) {
    this.#topic = topic;
    this.#external = external;
  }

  /** Loads the selected schemas. The client must have connected. @throws TidemarkError */
  async open(kafka: KafkaClient, options: SchemaOptions): Promise<void> {
    this.#kafka = kafka;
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
      this.#checkedIds[part].add(schema.id);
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

  /** Warns in the background if the topic has a subject, and the record has none of its schema ids. */
  check(record: NewRecord): void {
    if (this.#registry === null || !addSchemaIds(this.#ids, record)) return;
    this.#checks = this.#checks.then(() => this.#checkNewIds());
  }

  async awaitWarnings(): Promise<void> {
    await Promise.race([this.#checks, delay(LOOKUP_WAIT_MS)]);
  }

  async #checkNewIds(): Promise<void> {
    const ids = emptySchemaIds();
    for (const part of RECORD_PARTS) {
      for (const id of this.#ids[part]) {
        if (!this.#checkedIds[part].has(id)) ids[part].add(id);
        this.#checkedIds[part].add(id);
      }
    }
    const target = { topic: this.#topic, kafka: this.#kafka!, external: this.#external };
    for (const { part, kind, text } of await subjectWarnings(ids, target)) {
      // Without a subject, an apparent id may be the start of any binary data.
      if (kind === "no-subject" || kind === "unchecked" || this.#warned.has(`${part} ${kind}`)) continue;
      this.#warned.add(`${part} ${kind}`);
      // A line that has neither field would be a tombstone.
      const advice = this.encoders[part] ? `write it as ${part}, without ${part}Base64` : `add --${part}-schema latest`;
      warn(kind === "no-id" ? `${text}; to encode JSON, ${advice}` : text);
    }
  }
}
