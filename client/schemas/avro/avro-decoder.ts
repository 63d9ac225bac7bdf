import { ByteReader } from "../byte-reader.ts";
import type { CompiledSchema, SchemaTexts } from "../compiled-schema.ts";
import { JsonWriter } from "../json-writer.ts";
import { isNamed } from "#schemas/avro/model.ts";
import { parseAvro } from "#schemas/avro/parser.ts";
import { checkDepth, reject } from "#schemas/limits.ts";
import { readString } from "./avro-scalars.ts";
import { type DecodingPlan, planOf } from "./decoding-plan.ts";

/** Decodes Avro's binary encoding. Unlike in Avro's JSON encoding, the value of a union is not wrapped in its type. */
export function compileAvro([text, ...references]: SchemaTexts): CompiledSchema {
  const schema = parseAvro(text, references, "keep");
  const name = isNamed(schema.type) ? schema.type.name : null;
  const type = planOf(schema);
  return ({ afterId, payload }) => {
    const bytes = payload ?? afterId;
    // Confluent's serializers write a top-level `bytes` value without its length, whatever its logical type.
    if (type.kind === "bytes") return { json: type.format(bytes), name };
    return { json: new Decoder(bytes).all(type), name };
  };
}

class Decoder {
  readonly #reader: ByteReader;
  readonly #json: JsonWriter;

  constructor(bytes: Buffer) {
    this.#reader = new ByteReader(bytes);
    this.#json = new JsonWriter(bytes.length);
  }

  all(type: DecodingPlan): string {
    this.#value(type, 0);
    const leftBytes = this.#reader.end - this.#reader.at;
    if (leftBytes > 0) reject(`${leftBytes === 1 ? "1 byte follows" : `${leftBytes} bytes follow`} its last field`);
    return this.#json.text;
  }

  #value(type: DecodingPlan, depth: number): void {
    switch (type.kind) {
      case "scalar":
        return this.#json.write(type.read(this.#reader));
      case "bytes":
        return this.#json.write(type.format(this.#reader.take(this.#reader.zigzag())));
      case "union": {
        const index = this.#reader.zigzag();
        return this.#value(type.branches[Number(index)] ?? reject(`a union has no branch ${index}`), depth);
      }
      case "record":
        checkDepth(depth + 1);
        this.#json.write("{");
        for (const field of type.fields) {
          this.#json.write(field.prefix);
          this.#value(field.type, depth + 1);
        }
        return this.#json.write("}");
      case "array":
      case "map":
        checkDepth(depth + 1);
        this.#json.write(type.kind === "map" ? "{" : "[");
        this.#blocks(type, depth + 1);
        return this.#json.write(type.kind === "map" ? "}" : "]");
    }
  }

  /** An item may take no bytes. Every item writes JSON, so the writer's limit ends a block with a huge count. */
  #blocks({ kind, items }: Extract<DecodingPlan, { kind: "array" | "map" }>, depth: number): void {
    let isFirst = true;
    for (let count = Number(this.#reader.zigzag()); count !== 0; count = Number(this.#reader.zigzag())) {
      // A negative count is followed by the size of the block.
      if (count < 0) this.#reader.zigzag();
      for (let left = Math.abs(count); left > 0; left--) {
        if (!isFirst) this.#json.write(",");
        isFirst = false;
        if (kind === "map") this.#json.write(`${readString(this.#reader)}:`);
        this.#value(items, depth);
      }
    }
  }
}
