import type { Rule } from "./cel.ts";

/** A configuration key, with its type in Kafka. */
export interface KnownKey {
  readonly name: string;
  readonly type: string;
}

/** The words of JSON Schema that the resources use, Kubernetes' among them, and ours: they begin with `x-tidemark`. */
export interface Schema {
  readonly type?: string | readonly string[];
  readonly description?: string;
  readonly default?: unknown;
  readonly format?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly patternProperties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: boolean | Schema;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  readonly maxProperties?: number;
  readonly "x-kubernetes-int-or-string"?: boolean;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean;
  readonly "x-kubernetes-list-type"?: "map" | "set";
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-validations"?: readonly Rule[];
  /** A map of Kafka's configuration, whose values may be of several types: the keys that are known. */
  readonly "x-tidemark-config-keys"?: readonly KnownKey[];
  /** What an absent field counts as, without being written into the object. */
  readonly "x-tidemark-default"?: unknown;
  /** Says the pattern in words. */
  readonly "x-tidemark-must"?: string;
  /** Has no effect on one machine: never, or with these values. */
  readonly "x-tidemark-kubernetes-only"?: true | readonly string[];
  /** Further items have no effect on one machine. */
  readonly "x-tidemark-local-items-max"?: number;
}

/** A part of an OpenAPI v3 schema as CustomResourceDefinitions have it. */
export type Structural = Readonly<Record<string, unknown>>;
