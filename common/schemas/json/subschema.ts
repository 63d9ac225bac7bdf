import type { JsonNumber, JsonValue } from "../json-text.ts";
import { ANY_TYPE } from "./keywords.ts";

/** A keyword that the comparison does not interpret. The reader may have it only if the writer has an equal one. */
export interface OpaqueKeyword {
  readonly text: string;
  readonly schemas: readonly Subschema[];
}

/** One schema object, in a form that is the same for all drafts. A new instance accepts every document. */
export class Subschema {
  readonly path: string;
  /** A bit mask of `TYPES`. It is 0 for the schema `false`. */
  types: number = ANY_TYPE;
  /** The values of `enum` or `const`, by their normalized text. */
  values: ReadonlyMap<string, JsonValue> | null = null;
  /** The keywords whose value is a number, such as `maxLength`. */
  readonly limits = new Map<string, JsonNumber>();
  readonly opaque = new Map<string, OpaqueKeyword>();

  required: ReadonlySet<string> = NO_NAMES;
  properties: ReadonlyMap<string, Subschema> = NONE;
  patternProperties: ReadonlyMap<string, Subschema> = NONE;
  additionalProperties: Subschema | null = null;
  unevaluatedProperties: Subschema | null = null;
  dependentRequired: ReadonlyMap<string, ReadonlySet<string>> = NONE;
  dependentSchemas: ReadonlyMap<string, Subschema> = NONE;

  prefixItems: readonly Subschema[] = [];
  /** For the items after `prefixItems`. */
  items: Subschema | null = null;
  unevaluatedItems: Subschema | null = null;
  hasUniqueItems = false;

  /** Includes the target of `$ref`, and one union for each of `anyOf` and `oneOf`. */
  readonly allOf: Subschema[] = [];
  /** Set only in a union, which has no other keywords. */
  union: { readonly keyword: "anyOf" | "oneOf"; readonly branches: readonly Subschema[] } | null = null;
  not: Subschema | null = null;

  hasDefault = false;
  /** Kafka Connect's converter has written bytes both as a string and as a number. */
  isConnectBytes = false;
  /** Of a decimal or a time of Kafka Connect. */
  unit: string | null = null;
  /** The number of keywords and their entries, except `allOf`. It is 0 if the schema itself asserts nothing. */
  size = 0;
  /** Two subschemas are equal if their texts and, in turn, their schemas are equal. Annotations are omitted. */
  structure: OpaqueKeyword = { text: "", schemas: [] };

  constructor(path: string, keywords: Partial<Subschema> = {}) {
    this.path = path;
    Object.assign(this, keywords);
  }
}

const NONE: ReadonlyMap<string, never> = new Map<string, never>();
const NO_NAMES: ReadonlySet<string> = new Set();
