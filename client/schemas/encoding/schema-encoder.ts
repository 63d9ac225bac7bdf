import { isTidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { excerpt } from "#schemas/avro/model.ts";
import { type JsonValue, parseJsonText } from "#schemas/json-text.ts";
import { MEBIBYTE, RECORD_BYTES_MAX, reject } from "#schemas/limits.ts";
import type { SchemaTexts } from "../compiled-schema.ts";
import type { SchemaFormat } from "../decoding.ts";
import type { SelectedSchema } from "../schema-selection.ts";
import type { RecordPart } from "../wire-format.ts";
import { ByteWriter } from "./byte-writer.ts";
import { type Encode, JsonInput, Mismatch, type Warn } from "./json-input.ts";

type Compile = (texts: SchemaTexts, names: readonly string[]) => Encode;

const COMPILERS: Readonly<Record<SchemaFormat, () => Promise<Compile>>> = {
  Avro: async () => (await import("./avro-encoder.ts")).avroEncoder,
  Protobuf: async () => (await import("./protobuf-encoder.ts")).protobufEncoder,
  "JSON Schema": async () => (await import("./json-schema-encoder.ts")).jsonSchemaEncoder,
};

export interface EncoderOptions {
  readonly schema: SelectedSchema;
  readonly part: RecordPart;
  /** The Protobuf message. */
  readonly message: string | null;
  /** Whether `--avro-json` is set. If this is omitted, errors do not suggest that option. */
  readonly isAvroJson?: boolean;
  /** Called once for each kind of warning. */
  readonly warn?: (message: string) => void;
}

export interface RecordContext {
  /** Applies if the options name no Protobuf message. */
  readonly defaultMessage?: string | null;
  /** Whether `--avro-json`, which applies to the key and the value, suits the record's other part. */
  readonly otherSuitsAvroJson?: () => boolean;
}

/** Encodes the JSON of `SchemaDecoder` in Confluent's wire format. Errors are BAD_INPUT, and name the field. */
export class SchemaEncoder {
  readonly #options: EncoderOptions;
  readonly #encode: Encode;
  readonly #prefix = Buffer.alloc(5);
  readonly #warned = new Set<string>();

  /** Loads the code for one format. Most runs encode nothing. */
  static load(format: SchemaFormat): Promise<Compile> {
    return COMPILERS[format]();
  }

  static async of(options: EncoderOptions): Promise<SchemaEncoder> {
    return new SchemaEncoder(options, await SchemaEncoder.load(options.schema.format));
  }

  private constructor(options: EncoderOptions, compile: Compile) {
    const { id, format, texts, names } = options.schema;
    this.#options = options;
    this.#prefix.writeInt32BE(id, 1);
    this.#encode = this.#explained(() => {
      if (options.message !== null && format !== "Protobuf") reject("a message name requires a Protobuf schema");
      return compile(texts, names);
    });
  }

  encode(json: JsonValue, { defaultMessage = null, otherSuitsAvroJson = () => true }: RecordContext = {}): Buffer {
    const { part, message, isAvroJson = false } = this.#options;
    const input = new JsonInput(json, part);
    return this.#explained(() => {
      try {
        const payload = this.#encode(input, { message: message ?? defaultMessage, isAvroJson, warn: this.#warnOnce });
        return new ByteWriter().raw(this.#prefix).raw(payload).bytes;
      } catch (error) {
        const isOptionUnset = this.#options.schema.format === "Avro" && this.#options.isAvroJson === false;
        if (!(error instanceof Mismatch && isOptionUnset && this.suitsAvroJson(() => json) && otherSuitsAvroJson()))
          throw error;
        return reject(`${error.message}; if the input is in Avro's JSON encoding, add --avro-json`);
      }
    });
  }

  readonly #warnOnce: Warn = ({ path }, problem) => {
    if (!this.#warned.has(problem)) this.#options.warn?.(printable(`${excerpt(path)} ${problem}`));
    this.#warned.add(problem);
  };

  /** Whether `--avro-json` accepts the input, and stores no other value than its author can have meant. */
  suitsAvroJson(readInput: () => JsonValue): boolean {
    const { schema, part } = this.#options;
    if (schema.format !== "Avro") return true;
    try {
      const input = new JsonInput(readInput(), part);
      this.#encode(input, { message: null, isAvroJson: true, rejectsAmbiguousBytes: true, warn: () => {} });
      return true;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      return false;
    }
  }

  encodeText(text: string, context: RecordContext = {}): Buffer {
    const json = this.#explained(() => {
      if (text.length > RECORD_BYTES_MAX) reject(`it is larger than ${RECORD_BYTES_MAX / MEBIBYTE} MiB`);
      return parseJsonText(text);
    });
    return this.encode(json, context);
  }

  #explained<T>(work: () => T): T {
    try {
      return work();
    } catch (cause) {
      if (!isTidemarkError(cause)) throw cause;
      const { part, schema } = this.#options;
      return reject(
        printable(`cannot encode the ${part} with schema ${schema.id} (${schema.format}): ${cause.message}`),
      );
    }
  }
}
