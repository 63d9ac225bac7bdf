import { type AvroSchema, type AvroType, isNamed } from "#schemas/avro/model.ts";
import type { ByteReader } from "../byte-reader.ts";
import { bytesFormatter, enumReader, fixedReader, primitiveReader } from "./avro-scalars.ts";

interface FieldPlan {
  /** The JSON that precedes the value: a comma unless the field is the first, the quoted name and a colon. */
  readonly prefix: string;
  readonly type: DecodingPlan;
}

/** A type, with everything prepared that does not depend on the record. */
export type DecodingPlan =
  | { readonly kind: "scalar"; readonly read: (reader: ByteReader) => string }
  | { readonly kind: "bytes"; readonly format: (bytes: Buffer) => string }
  | { readonly kind: "record"; readonly fields: FieldPlan[] }
  | { readonly kind: "array" | "map"; readonly items: DecodingPlan }
  | { readonly kind: "union"; readonly branches: readonly DecodingPlan[] };

export function planOf(schema: AvroSchema): DecodingPlan {
  const named = new Map<AvroType, DecodingPlan>();
  const plan = (type: AvroType): DecodingPlan => {
    if (isNamed(type)) return named.get(type)!;
    if (type.kind === "union") return { kind: "union", branches: type.branches.map(plan) };
    if ("items" in type) return { kind: type.kind, items: plan(type.items) };
    if (type.kind === "bytes") return { kind: "bytes", format: bytesFormatter(type) };
    return { kind: "scalar", read: primitiveReader(type) };
  };
  for (const type of schema.definitions) {
    if (type.kind === "record") named.set(type, { kind: "record", fields: [] });
    else named.set(type, { kind: "scalar", read: type.kind === "enum" ? enumReader(type) : fixedReader(type) });
  }
  // Fields are added last, because records can refer to each other.
  for (const [type, record] of named) {
    if (type.kind !== "record" || record.kind !== "record") continue;
    for (const field of type.fields.values()) {
      const prefix = `${record.fields.length === 0 ? "" : ","}${JSON.stringify(field.name)}:`;
      record.fields.push({ prefix, type: plan(field.type) });
    }
  }
  return plan(schema.type);
}
