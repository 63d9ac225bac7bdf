import { isObject } from "#base/shape.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { type Keywords, NAMES, NUMBERS, pick, STRINGS, TYPES } from "./generated-schemas.ts";

const DEPTH_MAX = 4;

/** A document that follows the shape of `root`. It is often valid, but a validator has to decide. */
export function documentFor(root: Keywords, random: SeededRandom): unknown {
  const resolved = (schema: unknown): Keywords => {
    if (!isObject(schema)) return {};
    const name = (schema["$ref"] as string | undefined)?.split("/").at(-1);
    if (name !== undefined) return resolved(name === "#" ? root : (root["definitions"] as Keywords)[name]);
    const branches = ["allOf", "anyOf", "oneOf"].flatMap((keyword) => schema[keyword] ?? []);
    return branches.length === 0 ? schema : { ...resolved(pick(random, branches)), ...schema };
  };
  const generate = (given: unknown, depth: number): unknown => {
    const schema = resolved(given);
    if ("const" in schema) return schema["const"];
    if (Array.isArray(schema["enum"])) return pick(random, schema["enum"]);
    const type = depth >= DEPTH_MAX ? "null" : pick(random, [schema["type"] ?? TYPES].flat());
    if (type === "array") {
      const tuple = [schema["prefixItems"], schema["items"]].find(Array.isArray) ?? [];
      const rest = schema["additionalItems"] ?? schema["items"];
      return Array.from({ length: random.below(5) }, (_, index) => generate(tuple[index] ?? rest, depth + 1));
    }
    if (type === "object") {
      const properties = (schema["properties"] ?? {}) as Keywords;
      const required = (schema["required"] ?? []) as string[];
      const names = [...NAMES, "ac", "z"].filter(
        (it) => required.includes(it) || random.chance(it in properties ? 0.6 : 0.15),
      );
      const valueOf = (name: string): unknown =>
        generate(properties[name] ?? schema["additionalProperties"], depth + 1);
      return Object.fromEntries(names.map((name) => [name, valueOf(name)]));
    }
    if (type === "string") return pick(random, STRINGS);
    return type === "null" ? null : type === "boolean" ? random.chance(0.5) : pick(random, NUMBERS);
  };
  return generate(root, 0);
}
