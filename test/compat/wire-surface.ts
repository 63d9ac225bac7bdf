import type { Api } from "#protocol/api.ts";
import { type AnyField, inRange, type Shape } from "#protocol/schema.ts";

/** Tidemark's own APIs have keys from this one on. `make protocol` compares the others with Kafka's definitions. */
export const FIRST_OWN_API_KEY = 32_000;

/**
 * The encoding of each version of an API: the types of a struct's fields in their order, and the type of each tag.
 * Structs are named by their position, because field names are not sent. A new version or a new tag is an addition.
 */
export function wireFacts(name: string, api: Api, versions: { min: number; max: number }): Record<string, string> {
  const facts: Record<string, string> = {};
  for (let version = versions.min; version <= versions.max; version++) {
    const typeOf = (place: string, { kind, element, shape, nullableVersions }: AnyField): string => {
      if (shape !== undefined) visit(place, shape);
      const type = element === undefined ? kind : `[${typeOf(place, element)}]`;
      return inRange(nullableVersions, version) ? `${type}?` : type;
    };
    const visit = (place: string, shape: Shape): void => {
      const fields = Object.values(shape).filter((field) => inRange(field.versions, version));
      const untagged = fields.filter(({ tag }) => tag === undefined);
      facts[place] = untagged.map((field, index) => typeOf(`${place}.${index}`, field)).join(" ");
      for (const field of fields.filter(({ tag }) => tag !== undefined)) {
        facts[`${place} tag ${field.tag}`] = typeOf(`${place} tag ${field.tag}.fields`, field);
      }
    };
    facts[`${name} version ${version}`] = api.isFlexible(version) ? "flexible" : "not flexible";
    visit(`${name} version ${version} request`, api.request);
    visit(`${name} version ${version} response`, api.response);
  }
  return facts;
}
