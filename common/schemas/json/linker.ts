import {
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  normalizedJson,
} from "../json-text.ts";
import { reject } from "../limits.ts";
import { connectUnit } from "../units.ts";
import type { Documents, Location } from "./documents.ts";
import { asList, assertionsOf, draftOf, isSchema, pointerToken, subschemasOf, TYPES } from "./keywords.ts";
import { Subschema } from "./subschema.ts";

const OPAQUE_TEXTS = ["pattern", "format", "contentEncoding", "contentMediaType"];
const REFERENCES = ["$ref", "$dynamicRef", "$recursiveRef"];
/** Each dynamic reference lists all of its possible targets. */
const DYNAMIC_TARGETS_MAX = 100;

/** Builds the graph of the subschemas that `root` uses. As in validators, unused definitions are not resolved. */
export function link(documents: Documents, root: Location): Subschema {
  const linked = new Map<JsonValue | Location, { location: Location; schema: Subschema }>();
  const schemaAt = (location: Location): Subschema => {
    const key = isJsonObject(location.json) ? location.json : location;
    return linked.getOrInsertComputed(key, () => ({ location, schema: new Subschema(location.path) })).schema;
  };
  const rootSchema = schemaAt(root);
  // The iteration includes the entries that it adds, so a long chain of references needs no stack.
  for (const { location, schema } of linked.values()) new KeywordReader(documents, location, schemaAt).fill(schema);
  rejectEndlessReferences(Array.from(linked.values(), ({ schema }) => schema));
  return rootSchema;
}

/** Reads the keywords of one schema, whose values have been checked. */
class KeywordReader {
  readonly #documents: Documents;
  readonly #location: Location;
  readonly #schemaAt: (location: Location) => Subschema;
  readonly #keywords: JsonObject;
  /** By relative path, or by the keyword of a reference. */
  readonly #children = new Map<string, Subschema>();

  constructor(documents: Documents, location: Location, schemaAt: (location: Location) => Subschema) {
    const { json, path, resource } = location;
    this.#documents = documents;
    this.#location = location;
    this.#schemaAt = schemaAt;
    // No value is valid under `false`, as under an empty enum.
    this.#keywords = isJsonObject(json) ? assertionsOf(json, resource.draft) : new Map(json ? [] : [["enum", []]]);
    for (const [keyword, value] of this.#keywords)
      for (const [step, child] of subschemasOf(keyword, value))
        this.#children.set(step, schemaAt(documents.locate(child, `${path}/${step}`, resource)));
  }

  fill(schema: Subschema): void {
    const { json } = this.#location;
    schema.hasDefault = isJsonObject(json) && json.has("default");
    schema.isConnectBytes = isJsonObject(json) && json.get("connect.type") === "bytes";
    if (isJsonObject(json))
      schema.unit = connectUnit({ name: json.get("title"), parameters: json.get("connect.parameters") });
    this.#readValues(schema);
    this.#readContainers(schema);
    this.#readCombinators(schema);
    for (const keyword of REFERENCES) if (this.#keywords.has(keyword)) this.#readReference(schema, keyword);
    const literals = new Map<string, JsonValue>();
    for (const [keyword, value] of this.#keywords) {
      if (REFERENCES.includes(keyword)) literals.set(keyword, schema.opaque.get(keyword)?.text ?? "");
      else if (keyword === "dependencies") literals.set(keyword, new Map(this.#members(keyword, isJsonArray)));
      else if (subschemasOf(keyword, value).length === 0) literals.set(keyword, value);
      if (["allOf", "anyOf", "oneOf", ...REFERENCES].includes(keyword) && !schema.opaque.has(keyword)) continue;
      schema.size += 1 + (isJsonObject(value) ? value.size : asList(value).length);
    }
    const steps = [...this.#children.keys()].sort();
    schema.structure = { text: normalizedJson([literals, steps]), schemas: steps.map((it) => this.#children.get(it)!) };
  }

  #readValues(schema: Subschema): void {
    const keywords = this.#keywords;
    const type = keywords.get("type");
    if (type !== undefined) schema.types = maskOf(asList(type).map((name) => TYPES[name as keyof typeof TYPES]));
    const constant = keywords.has("const") ? [keywords.get("const")!] : undefined;
    for (const values of [keywords.get("enum") as JsonValue[] | undefined, constant]) {
      if (values === undefined) continue;
      const entries = values.map((value) => [normalizedJson(value), value] as const);
      schema.values = new Map(entries.filter(([text]) => schema.values?.has(text) ?? true));
      schema.types &= maskOf([...schema.values.values()].map(typeOf));
    }
    for (const [keyword, value] of keywords) {
      if (OPAQUE_TEXTS.includes(keyword)) schema.opaque.set(keyword, { text: value as string, schemas: [] });
      if (!(value instanceof JsonNumber) || keyword === "const") continue;
      // In draft 4, `exclusiveMinimum: true` modifies `minimum`.
      const exclusive = `exclusiveM${keyword.slice(1)}`;
      schema.limits.set(keywords.get(exclusive) === true ? exclusive : keyword, value);
    }
  }

  #readContainers(schema: Subschema): void {
    const keywords = this.#keywords;
    schema.required = new Set(keywords.get("required") as string[] | undefined);
    schema.properties = this.#named("properties");
    schema.patternProperties = this.#named("patternProperties");
    schema.additionalProperties = this.#child("additionalProperties");
    schema.unevaluatedProperties = this.#child("unevaluatedProperties");
    schema.dependentSchemas = this.#named("dependentSchemas");
    schema.dependentRequired = this.#dependentNames("dependentRequired");
    if (keywords.has("dependencies")) {
      // A part of its own, because a schema may name one property both here and in the newer keywords.
      const dependentSchemas = this.#named("dependencies");
      const dependentRequired = this.#dependentNames("dependencies");
      const size = dependentSchemas.size + dependentRequired.size;
      schema.allOf.push(new Subschema(schema.path, { dependentSchemas, dependentRequired, size }));
    }
    const isOldTuple = isJsonArray(keywords.get("items"));
    schema.prefixItems = this.#list(isOldTuple ? "items" : "prefixItems");
    schema.items = this.#child(isOldTuple ? "additionalItems" : "items");
    schema.unevaluatedItems = this.#child("unevaluatedItems");
    schema.hasUniqueItems = keywords.get("uniqueItems") === true;
  }

  #readCombinators(schema: Subschema): void {
    schema.not = this.#child("not");
    for (const member of this.#list("allOf")) schema.allOf.push(member);
    for (const keyword of ["anyOf", "oneOf"] as const) {
      const branches = this.#list(keyword);
      if (branches.length === 1) schema.allOf.push(branches[0]!);
      if (branches.length > 1)
        schema.allOf.push(new Subschema(`${schema.path}/${keyword}`, { union: { keyword, branches }, size: 1 }));
    }
    for (const group of [["if", "then", "else"], ["contains"], ["propertyNames"]]) {
      const present = group.filter((keyword) => this.#children.has(keyword));
      if (present[0] !== group[0]) continue;
      schema.opaque.set(group[0]!, { text: present.join(), schemas: present.map((keyword) => this.#child(keyword)!) });
    }
  }

  #readReference(schema: Subschema, keyword: string): void {
    const reference = this.#keywords.get(keyword) as string;
    const metaSchema = draftOf(reference);
    if (metaSchema !== null) return void schema.opaque.set(keyword, { text: `draft ${metaSchema}`, schemas: [] });
    const dynamic = keyword === "$ref" ? [] : this.#documents.dynamicTargets(reference);
    if (dynamic.length > DYNAMIC_TARGETS_MAX) reject(`more than ${DYNAMIC_TARGETS_MAX} dynamic anchors have one name`);
    const targets = [...new Set([this.#documents.resolve(reference, this.#location), ...dynamic].map(this.#schemaAt))];
    for (const [index, target] of targets.entries()) this.#children.set(`${keyword}/${index}`, target);
    if (targets.length === 1) schema.allOf.push(targets[0]!);
    else schema.opaque.set(keyword, { text: reference, schemas: targets });
  }

  #child(step: string): Subschema | null {
    return this.#children.get(step) ?? null;
  }

  #list(keyword: string): Subschema[] {
    const value = this.#keywords.get(keyword);
    return isJsonArray(value) ? value.map((_, index) => this.#child(`${keyword}/${index}`)!) : [];
  }

  #members(keyword: string, fits: (member: JsonValue) => boolean): [string, JsonValue][] {
    return [...((this.#keywords.get(keyword) as JsonObject | undefined) ?? [])].filter(([, member]) => fits(member));
  }

  #named(keyword: string): Map<string, Subschema> {
    const names = this.#members(keyword, isSchema).map(([name]) => name);
    return new Map(names.map((name) => [name, this.#child(`${keyword}/${pointerToken(name)}`)!]));
  }

  #dependentNames(keyword: string): Map<string, Set<string>> {
    return new Map(this.#members(keyword, isJsonArray).map(([name, names]) => [name, new Set(names as string[])]));
  }
}

const maskOf = (types: readonly number[]): number => types.reduce((mask, type) => mask | type, 0);

export function typeOf(value: JsonValue): number {
  if (value instanceof JsonNumber) return value.normalized.includes("e-") ? TYPES.number : TYPES.integer;
  if (value === null) return TYPES.null;
  return isJsonArray(value) ? TYPES.array : TYPES[typeof value as "boolean" | "string" | "object"];
}

/** The subschemas that apply to the same value as `schema`, and not to its properties or items. */
const appliedInPlace = (schema: Subschema): Subschema[] => [
  ...schema.allOf,
  ...(schema.union?.branches ?? []),
  ...(schema.not === null ? [] : [schema.not]),
  ...schema.dependentSchemas.values(),
  ...(schema.opaque.get("if")?.schemas ?? []),
];

/** A validator never finishes a cycle that does not descend into the document, and the comparison would accept it. */
function rejectEndlessReferences(schemas: readonly Subschema[]): void {
  const states = new Map<Subschema, "open" | "done">();
  const stack = schemas.map((schema) => ({ schema, isLeaving: false })).reverse();
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { schema, isLeaving } = next;
    if (isLeaving) states.set(schema, "done");
    if (states.get(schema) === "done") continue;
    if (states.has(schema))
      reject(`${schema.path} references itself: recursion must pass through a property or an item`);
    states.set(schema, "open");
    stack.push({ schema, isLeaving: true });
    for (const applied of appliedInPlace(schema)) stack.push({ schema: applied, isLeaving: false });
  }
}
