import { JsonWriter } from "../json-writer.ts";
import { reject } from "#schemas/limits.ts";
import { rawType, type ScalarType } from "./proto-scalars.ts";
import type { Field, MessageType, ProtoTypes } from "./proto-types.ts";
import { SINGLE_VALUE_JSON, WRAPPERS } from "./well-known-json.ts";
import { LENGTH_DELIMITED, type Span, type WireFields, WireReader } from "./wire-reader.ts";

export const [ANY, VALUE] = ["google.protobuf.Any", "google.protobuf.Value"];
const ABSENT: readonly Span[] = [];

/**
 * Writes one record in Protobuf's JSON mapping, with these differences: fields have their names from the schema,
 * 64-bit integers are numbers, and fields without presence are included with their defaults. A field that the schema
 * lacks is written as `"#number": [values]`.
 */
export class MessageDecoder {
  readonly #types: ProtoTypes;
  readonly #wire: WireReader;
  readonly #json: JsonWriter;

  constructor(types: ProtoTypes, bytes: Buffer) {
    this.#types = types;
    this.#wire = new WireReader(bytes);
    this.#json = new JsonWriter(bytes.length);
  }

  all(type: MessageType): string {
    this.#message(type, [this.#wire.whole], 1);
    return this.#json.text;
  }

  #message(type: MessageType, occurrences: readonly Span[], depth: number): void {
    const fields = this.#wire.fieldsOf(occurrences, depth);
    const single = SINGLE_VALUE_JSON.get(type.name)?.(this.#wire, fields) ?? null;
    if (single !== null) return this.#json.write(single);
    if (WRAPPERS.has(type.name)) return this.#field(type.fields.get(1)!, fields.get(1) ?? ABSENT, depth);
    if (type.name === VALUE) {
      const chosen = chosenMembers(type, fields)?.get(0);
      return chosen === undefined ? this.#json.write("null") : this.#field(chosen, fields.get(chosen.number)!, depth);
    }
    this.#json.write("{");
    if (type.name === ANY) this.#anyMembers(type, fields, depth);
    else this.#members(type, fields, { depth, isFirst: true });
    this.#json.write("}");
  }

  #members(type: MessageType, fields: WireFields, { depth, isFirst }: { depth: number; isFirst: boolean }): void {
    this.#json.charge(type.fields.size);
    const chosen = chosenMembers(type, fields);
    let separator = isFirst ? "" : ",";
    for (const field of type.fields.values()) {
      const spans = fields.get(field.number) ?? ABSENT;
      const hasDefault = field.label === "repeated" || (field.label === "implicit" && field.type?.kind === "scalar");
      if (field.oneof === null ? spans === ABSENT && !hasDefault : chosen?.get(field.oneof) !== field) continue;
      this.#json.write(separator + field.key);
      this.#field(field, spans, depth);
      separator = ",";
    }
    for (const [number, spans] of fields) {
      if (type.fields.has(number)) continue;
      this.#json.write(`${separator}"#${number}":`);
      this.#list({ name: `#${number}`, type: null }, spans, depth);
      separator = ",";
    }
  }

  /** The content is decoded if the schema or its references define its type. The type's URL is never requested. */
  #anyMembers(any: MessageType, fields: WireFields, depth: number): void {
    const url = this.#wire.bytesOf(fields.get(1)?.at(-1)).toString();
    const content = fields.get(2)?.slice(-1) ?? ABSENT;
    const type = this.#types.get(url.slice(url.lastIndexOf("/") + 1));
    this.#json.write(`"@type":${JSON.stringify(url)}`);
    if (type?.kind === "message" && !hasOwnJsonForm(type)) {
      return this.#members(type, this.#wire.fieldsOf(content, depth + 1), { depth: depth + 1, isFirst: false });
    }
    this.#json.write(',"value":');
    if (type?.kind === "message") this.#message(type, content, depth + 1);
    else this.#field(any.fields.get(2)!, content, depth);
  }

  #field(field: Field, spans: readonly Span[], depth: number): void {
    if (field.label !== "repeated") return this.#singular(field, spans, depth);
    if (field.type?.kind === "message" && field.type.isMapEntry) return this.#map(field.type, spans, depth + 1);
    return this.#list(field, spans, depth);
  }

  #singular({ name, type }: Pick<Field, "name" | "type">, spans: readonly Span[], depth: number): void {
    if (type?.kind === "message") this.#message(type, spans, depth + 1);
    else this.#json.write(this.#scalarJson(name, type, spans.at(-1)));
  }

  #scalarJson(name: string, type: ScalarType | null, span: Span | undefined): string {
    if (span === undefined) return type?.zero ?? "null";
    if (type !== null && span.wireType !== type.wireType) {
      reject(`the field ${name} has the wire type ${span.wireType} instead of ${type.wireType}`);
    }
    return (type ?? rawType(span.wireType)).read(this.#wire.readerOf(span));
  }

  #list(field: Pick<Field, "name" | "type">, spans: readonly Span[], depth: number): void {
    const { type } = field;
    let separator = "";
    this.#json.write("[");
    for (const span of spans) {
      if (type?.kind === "scalar" && type.wireType !== LENGTH_DELIMITED && span.wireType === LENGTH_DELIMITED) {
        for (const packed = this.#wire.readerOf(span); packed.at < packed.end; separator = ",") {
          this.#json.write(separator + type.read(packed));
        }
      } else {
        this.#json.write(separator);
        this.#singular(field, [span], depth + 1);
        separator = ",";
      }
    }
    this.#json.write("]");
  }

  #map(entry: MessageType, spans: readonly Span[], depth: number): void {
    const [keyType, valueField] = [entry.fields.get(1)!.type as ScalarType, entry.fields.get(2)!];
    // Of several entries with the same key, the last one counts.
    const values = new Map<string, readonly Span[]>();
    for (const span of spans) {
      const fields = this.#wire.fieldsOf([span], depth);
      const key = this.#scalarJson("key", keyType, fields.get(1)?.at(-1));
      values.set(key.startsWith('"') ? key : `"${key}"`, fields.get(2) ?? ABSENT);
    }
    let separator = "";
    this.#json.write("{");
    for (const [key, value] of values) {
      this.#json.write(`${separator}${key}:`);
      this.#singular(valueField, value, depth);
      separator = ",";
    }
    this.#json.write("}");
  }
}

export const hasOwnJsonForm = ({ name }: MessageType): boolean =>
  name === ANY || name === VALUE || WRAPPERS.has(name) || SINGLE_VALUE_JSON.has(name);

/** For each oneof that is set, the member that was encoded last. Null if none is set. */
function chosenMembers(type: MessageType, fields: WireFields): ReadonlyMap<number, Field> | null {
  const positionOf = (field: Field): number => fields.get(field.number)!.at(-1)!.start;
  let chosen: Map<number, Field> | null = null;
  for (const number of fields.keys()) {
    const field = type.fields.get(number);
    if (field === undefined || field.oneof === null) continue;
    chosen ??= new Map();
    const other = chosen.get(field.oneof);
    if (other === undefined || positionOf(other) < positionOf(field)) chosen.set(field.oneof, field);
  }
  return chosen;
}
