import type { JsonObject, JsonValue } from "../json-text.ts";

/* A schema of the Avro 1.12 specification. Names are resolved, so a recursive schema is a cyclic graph. */

export const PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"] as const;

interface Annotated {
  /** The attributes that Avro does not reserve, `logicalType` among them. */
  readonly properties: JsonObject;
}

interface Named extends Annotated {
  /** The full name. */
  readonly name: string;
  readonly doc: string | null;
  /** Full names. If the type has a namespace and an alias has none, the alias starts with a dot. */
  readonly aliases: ReadonlySet<string>;
}

export interface AvroField extends Annotated {
  readonly name: string;
  type: AvroType;
  readonly doc: string | null;
  readonly default: JsonValue | undefined;
  readonly order: string;
  readonly aliases: ReadonlySet<string>;
}

export interface RecordType extends Named {
  readonly kind: "record";
  readonly isError: boolean;
  readonly fields: ReadonlyMap<string, AvroField>;
}

export interface EnumType extends Named {
  readonly kind: "enum";
  readonly symbols: readonly string[];
  readonly default: string | null;
}

export interface FixedType extends Named {
  readonly kind: "fixed";
  readonly size: number;
}

export interface UnionType {
  readonly kind: "union";
  branches: readonly AvroType[];
}

export type PrimitiveType = Annotated & { readonly kind: (typeof PRIMITIVES)[number] };
export type CollectionType = Annotated & { readonly kind: "array" | "map"; items: AvroType };
export type NamedType = RecordType | EnumType | FixedType;
export type AvroType = PrimitiveType | CollectionType | UnionType | NamedType;

export interface AvroSchema {
  readonly type: AvroType;
  /** The type that each full name stands for. */
  readonly named: ReadonlyMap<string, NamedType>;
  /** Every definition, also repeated ones. */
  readonly definitions: readonly NamedType[];
  /** The full names that referenced schemas define. */
  readonly referenced: ReadonlySet<string>;
  /** The first malformed attribute that the parser tolerated in the schema's own text. */
  readonly flaw: string | null;
}

export const isNamed = (type: AvroType): type is NamedType => "name" in type;
export const isPrimitiveName = (name: string): name is PrimitiveType["kind"] => PRIMITIVES.some((one) => one === name);
export const namespaceOf = (fullName: string): string => fullName.slice(0, Math.max(0, fullName.lastIndexOf(".")));
export const simpleNameOf = (fullName: string): string => fullName.slice(fullName.lastIndexOf(".") + 1);

export const fullNameOf = (name: string, { namespace }: { readonly namespace: string }): string =>
  name.includes(".") || namespace === "" ? name.replace(/^\./, "") : `${namespace}.${name}`;

/** The name by which a union tells its branches apart. */
export const branchNameOf = (type: AvroType): string => (isNamed(type) ? type.name : type.kind);

/** A short description for messages, such as `[null, array<com.example.Item>]`. */
export function describeType(type: AvroType): string {
  if ("items" in type) return `${type.kind}<${describeType(type.items)}>`;
  return type.kind === "union" ? `[${excerpt(type.branches.map(describeType).join(", "))}]` : branchNameOf(type);
}

export const excerpt = (text: string): string => (text.length > 200 ? `${text.slice(0, 200)}...` : text);
