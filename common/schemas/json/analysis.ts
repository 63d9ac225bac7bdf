import { LinearPattern } from "../../base/linear-pattern.ts";
import { reject } from "../limits.ts";
import { ANY_TYPE } from "./keywords.ts";
import { type OpaqueKeyword, Subschema } from "./subschema.ts";

/** A value is valid if it is valid under each part's own keywords. Without parts, every value is valid. */
export type Parts = readonly Subschema[];

/** Comparing unions can take exponential time. So many steps take about a second. */
const STEPS_MAX = 5_000_000;
const STEPS_TO_COMPILE_PATTERN = 1000;

export const typesOf = (parts: Parts): number => parts.reduce((types, part) => types & part.types, ANY_TYPE);

/** The facts about subschemas that one comparison needs, and the limit of its work. */
export class Analysis {
  readonly #parts = new Map<Subschema, Parts>();
  readonly #remainders = new Map<Subschema, Parts>();
  readonly #patterns = new Map<string, LinearPattern | null>();
  readonly #tags = new Map<Subschema, string>();
  readonly #ids = new Map<Subschema, number>();
  readonly #equalPairs = new Set<string>();
  #steps = 0;

  charge(steps: number): void {
    this.#steps += steps;
    if (this.#steps > STEPS_MAX)
      reject("it is too complex to compare: use fewer unions and patterns, or the compatibility level NONE");
  }

  keyOf(schemas: Parts): string {
    return schemas.map((schema) => this.#ids.getOrInsertComputed(schema, () => this.#ids.size)).join();
  }

  /** Replaces `allOf` and `$ref` by their members. */
  partsOf(schemas: Parts): Parts {
    const parts = schemas.flatMap((schema) =>
      this.#parts.getOrInsertComputed(schema, () =>
        this.withMembers(schema)
          .filter((member) => member.size > 0)
          .flatMap((member) => [
            member,
            ...this.#remainders.getOrInsertComputed(member, () => this.#unevaluated(member)),
          ]),
      ),
    );
    this.charge(1 + parts.length);
    return schemas.length > 1 ? [...new Set(parts)] : parts;
  }

  /** The schema, and all schemas that it includes by `allOf` and `$ref`. */
  withMembers(schema: Subschema): Subschema[] {
    const members = new Set([schema]);
    for (const member of members) {
      this.charge(1 + member.allOf.length);
      for (const included of member.allOf) members.add(included);
    }
    return [...members];
  }

  /** The constant properties that tell the branches of a union apart, or else the path. Only a hint for searching. */
  tagOf(part: Subschema): string {
    return this.#tags.getOrInsertComputed(part, () => {
      const constants = [...part.properties].filter(([, { values }]) => values?.size === 1);
      return constants.map(([name, { values }]) => [name, ...values!.keys()]).join() || part.path;
    });
  }

  /** Null if that is unknown, because RE2 does not support the pattern. Users' patterns never run in `RegExp`. */
  matches({ pattern, name }: { pattern: string; name: string }): boolean | null {
    const compiled = this.#patterns.getOrInsertComputed(pattern, () => {
      this.charge(STEPS_TO_COMPILE_PATTERN + pattern.length);
      return LinearPattern.from(pattern);
    });
    this.charge(1 + (compiled?.workFor(name) ?? 0));
    return compiled === null ? null : compiled.occursIn(name);
  }

  /** Whether two keywords are written alike, apart from annotations and the names of definitions. */
  areEqual(first: OpaqueKeyword, second: OpaqueKeyword): boolean {
    const visited = new Set<string>();
    const pairs = [[first, second] as const];
    for (const [left, right] of pairs) {
      this.charge(1 + left.schemas.length + (left.text.length >> 8));
      if (left.text !== right.text || left.schemas.length !== right.schemas.length) return false;
      for (const [index, schema] of left.schemas.entries()) {
        const other = right.schemas[index]!;
        const key = this.keyOf([schema, other]);
        if (!visited.has(key) && !this.#equalPairs.has(key)) pairs.push([schema.structure, other.structure]);
        visited.add(key);
      }
    }
    for (const key of visited) this.#equalPairs.add(key);
    return true;
  }

  /**
   * Expresses `unevaluatedProperties` and `unevaluatedItems` by `additionalProperties` and `items`. If it depends on
   * the document which properties or items are evaluated, the whole schema becomes an opaque keyword.
   */
  #unevaluated(owner: Subschema): Parts {
    if (owner.unevaluatedProperties === null && owner.unevaluatedItems === null) return [];
    const members = this.withMembers(owner);
    for (const member of members) this.charge(member.size);
    const others = members.slice(1);
    const isConditional = (keywords: string[]): boolean =>
      members.some((it) => it.union !== null || [...CONDITIONAL, ...keywords].some((name) => it.opaque.has(name)));
    const anything = new Subschema(owner.path);
    const evaluated = (kind: "properties" | "patternProperties"): Map<string, Subschema> =>
      new Map(members.flatMap((member) => Array.from(member[kind].keys(), (name) => [name, anything] as const)));
    const part = new Subschema(owner.path, { size: 1 });
    const asOpaque = { text: "", schemas: [owner] };

    const hasAllProperties =
      members.some((it) => it.additionalProperties) || others.some((it) => it.unevaluatedProperties);
    if (owner.unevaluatedProperties !== null && !hasAllProperties) {
      if (isConditional([]) || members.some((member) => member.dependentSchemas.size > 0)) {
        part.opaque.set("unevaluatedProperties", asOpaque);
      } else {
        part.properties = evaluated("properties");
        part.patternProperties = evaluated("patternProperties");
        part.additionalProperties = owner.unevaluatedProperties;
      }
    }
    const hasAllItems = members.some((it) => it.items) || others.some((it) => it.unevaluatedItems);
    if (owner.unevaluatedItems !== null && !hasAllItems) {
      if (isConditional(["contains"])) {
        part.opaque.set("unevaluatedItems", asOpaque);
      } else {
        const length = members.reduce((longest, member) => Math.max(longest, member.prefixItems.length), 0);
        part.prefixItems = Array.from({ length }, () => anything);
        part.items = owner.unevaluatedItems;
      }
    }
    return [part];
  }
}

const CONDITIONAL = ["if", "$ref", "$dynamicRef", "$recursiveRef"];
