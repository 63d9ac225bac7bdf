import { isObject } from "#base/shape.ts";
import { type Breach, unknownField } from "./check.ts";
import { clusterSchema } from "./cluster.ts";
import type { Schema } from "./schema.ts";
import { schemaResourceSchema } from "./schema-resource.ts";
import { topicSchema } from "./topic.ts";
import { userSchema } from "./user.ts";

/**
 * The specs that users write. The API server stores their unknown fields, so that a rollback of the CRDs prunes
 * nothing (ADR 36).
 */
export const SPEC_SCHEMAS: ReadonlyMap<string, Schema> = new Map([
  ["Cluster", clusterSchema.properties.spec as unknown as Schema],
  ["Topic", topicSchema.properties.spec as unknown as Schema],
  ["User", userSchema.properties.spec as unknown as Schema],
  ["Schema", schemaResourceSchema.properties.spec as unknown as Schema],
]);

function* unknownIn(schema: Schema, value: unknown, path: string): Generator<Breach> {
  const { items, properties } = schema;
  if (items !== undefined && Array.isArray(value)) {
    for (const [index, item] of value.entries()) yield* unknownIn(items, item, `${path}[${index}]`);
  }
  if (properties === undefined || !isObject(value)) return;
  for (const [key, part] of Object.entries(value)) {
    const known = Object.hasOwn(properties, key) ? properties[key] : undefined;
    if (known !== undefined) yield* unknownIn(known, part, `${path}.${key}`);
    else if (schema.additionalProperties !== true) yield unknownField(`${path}.${key}`, key, Object.keys(properties));
  }
}

/** One sentence about the first field that this version does not know; null if there is none. */
export function unknownFieldIn({ kind, spec }: { readonly kind: string; readonly spec: unknown }): string | null {
  const [first] = unknownIn(SPEC_SCHEMAS.get(kind) ?? {}, spec, "spec");
  if (first === undefined) return null;
  const end = first.says.endsWith("?") ? "" : ".";
  return `${first.path} ${first.says}${end} Correct or remove it, or upgrade the operator to a version that has it.`;
}
