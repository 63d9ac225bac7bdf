import { excerpt } from "#schemas/avro/model.ts";
import type { Documents, Location } from "#schemas/json/documents.ts";
import { asList, assertionsOf, isSchema } from "#schemas/json/keywords.ts";
import { isJsonArray, isJsonObject, type JsonNumber, type JsonObject, type JsonValue } from "#schemas/json-text.ts";
import { JsonInput } from "../json-input.ts";
import { type Assertion, compileAssertions, hasType } from "./assertions.ts";
import { Outcome } from "./outcome.ts";
import { compilePattern } from "./patterns.ts";

const REFERENCES = ["$ref", "$dynamicRef", "$recursiveRef"];
const NO_MEMBERS: JsonObject = new Map();

/** What does not depend on the value. */
interface Compiled {
  /** Only those that the schema's draft applies. */
  readonly keywords: JsonObject;
  readonly assertions: readonly Assertion[];
  readonly references: readonly { readonly keyword: string; readonly target: Location }[];
}

/** A schema that is being applied to a value. */
interface Step extends Compiled {
  readonly location: Location;
  /** The dynamic scope: the schema resources that validation has entered, outermost first. */
  readonly scope: readonly Location["resource"][];
  readonly outcome: Outcome;
}

const isScalar = (json: JsonValue): boolean => !isJsonObject(json) && !isJsonArray(json);
const namedIn = ({ keywords }: Step, keyword: string): JsonObject =>
  (keywords.get(keyword) ?? NO_MEMBERS) as JsonObject;

/** Interprets drafts 4 to 2020-12. References resolve as in the registry, and `format` is an annotation. */
export class Validator {
  readonly #documents: Documents;
  readonly #root: Location;
  readonly #compiled = new Map<JsonObject, Compiled>();
  readonly #patterns = new Map<string, RegExp>();

  constructor(documents: Documents, root: Location) {
    this.#documents = documents;
    this.#root = root;
  }

  /** @throws Mismatch */
  validate(input: JsonInput): void {
    const { failure } = this.#apply(this.#root, input, []);
    failure?.input.fail(failure.problem);
  }

  #compile(json: JsonObject, location: Location): Compiled {
    const keywords = assertionsOf(json, location.resource.draft);
    const references = REFERENCES.filter((keyword) => keywords.has(keyword)).map((keyword) => ({
      keyword,
      target: this.#documents.resolve(keywords.get(keyword) as string, location),
    }));
    return { keywords, assertions: compileAssertions(keywords), references };
  }

  #apply(location: Location, input: JsonInput, outerScope: Step["scope"]): Outcome {
    const { json: schema, resource } = location;
    const outcome = new Outcome(input);
    if (schema === false) outcome.fail("is not allowed");
    if (typeof schema === "boolean") return outcome;
    const { keywords, assertions, references } = this.#compiled.getOrInsertComputed(schema, () =>
      this.#compile(schema, location),
    );
    const types = keywords.get("type");
    if (types !== undefined && !hasType(input.json, types, resource.draft)) {
      outcome.failType(asList(types) as readonly string[]);
      return outcome;
    }
    const scope = outerScope.includes(resource) ? outerScope : [...outerScope, resource];
    const step = { keywords, assertions, references, location, scope, outcome };
    for (const assertion of assertions) outcome.fail(assertion(input.json));
    if (outcome.isValid && (keywords.has("const") || keywords.has("enum"))) outcome.constantCount++;
    if (isJsonObject(input.json)) this.#properties(step);
    if (isJsonArray(input.json) && outcome.isValid) this.#items(step);
    if (outcome.isValid) this.#conjunctions(step);
    if (outcome.isValid) this.#alternatives(step);
    if (outcome.isValid) this.#conditions(step);
    if (outcome.isValid) this.#unevaluated(step);
    return outcome;
  }

  #subschema({ location, scope, outcome }: Step, schema: JsonValue, input = outcome.input): Outcome {
    return this.#apply(this.#documents.locate(schema, location.path, location.resource), input, scope);
  }

  /** Applies a subschema to a property or an item. */
  #child(step: Step, schema: JsonValue, [key, input]: [string | number, JsonInput]): void {
    const { outcome } = step;
    // After a failure, only the scalars are still checked: they show which alternative was meant.
    if (!outcome.isValid && !isScalar(input.json)) return;
    const { failure, constantCount } = this.#subschema(step, schema, input);
    outcome.failure ??= failure;
    outcome.evaluated.add(key);
    if (failure === null && isScalar(input.json)) outcome.constantCount += constantCount;
  }

  #properties(step: Step): void {
    const { keywords, outcome } = step;
    const [declared, patterns] = [namedIn(step, "properties"), namedIn(step, "patternProperties")];
    const [additional, nameSchema] = [keywords.get("additionalProperties"), keywords.get("propertyNames")];
    // A scalar can rule out an alternative before a large subtree is validated against it.
    const members = [...outcome.input.members()].sort(
      ([, a], [, b]) => Number(isScalar(b.json)) - Number(isScalar(a.json)),
    );
    for (const member of members) {
      const [name, { path }] = member;
      const schemas: JsonValue[] = declared.has(name) ? [declared.get(name)!] : [];
      for (const [pattern, schema] of patterns) {
        if (this.#patterns.getOrInsertComputed(pattern, () => compilePattern(pattern)).test(name)) schemas.push(schema);
      }
      if (schemas.length > 0) outcome.declaredCount++;
      else if (additional !== undefined) schemas.push(additional);
      for (const schema of schemas) this.#child(step, schema, member);
      if (nameSchema === undefined) continue;
      outcome.failure ??= this.#subschema(step, nameSchema, new JsonInput(name, `the name of ${path}`)).failure;
    }
  }

  #items(step: Step): void {
    const { keywords, outcome } = step;
    const [inputs, items] = [outcome.input.items(), keywords.get("items")];
    const tuple = isJsonArray(items) ? items : asList(keywords.get("prefixItems") ?? []);
    const rest = isJsonArray(items) ? keywords.get("additionalItems") : items;
    for (const item of inputs.entries()) {
      const schema = tuple[item[0]] ?? rest;
      if (schema !== undefined && outcome.isValid) this.#child(step, schema, item);
    }
    if (keywords.has("contains") && outcome.isValid) this.#contains(step, inputs);
  }

  #contains(step: Step, inputs: readonly JsonInput[]): void {
    const { keywords, location, outcome } = step;
    const schema = keywords.get("contains")!;
    const matches = [...inputs.keys()].filter((index) => this.#subschema(step, schema, inputs[index]).isValid);
    const least = (keywords.get("minContains") as JsonNumber | undefined)?.value ?? 1;
    const most = (keywords.get("maxContains") as JsonNumber | undefined)?.value ?? Infinity;
    if (matches.length < least) outcome.fail(`must have at least ${least} of the items that "contains" describes`);
    if (matches.length > most) outcome.fail(`must have at most ${most} of the items that "contains" describes`);
    if (location.resource.draft !== 2019) for (const index of matches) outcome.evaluated.add(index);
  }

  #conjunctions(step: Step): void {
    const { keywords, references, scope, outcome } = step;
    const { json } = outcome.input;
    for (const { keyword, target } of references) {
      const dynamicTargets = keyword === "$ref" ? [] : this.#documents.dynamicTargets(keywords.get(keyword) as string);
      // A reference is dynamic only if its static target has the dynamic anchor.
      const candidates = dynamicTargets.includes(target) ? dynamicTargets : [];
      const [outermost] = scope.flatMap((resource) => candidates.filter((one) => one.resource === resource));
      outcome.merge(this.#apply(outermost ?? target, outcome.input, scope));
    }
    const schemas = [...asList(keywords.get("allOf") ?? [])];
    for (const [name, schema] of [...namedIn(step, "dependentSchemas"), ...namedIn(step, "dependencies")]) {
      if (isJsonObject(json) && json.has(name) && isSchema(schema)) schemas.push(schema);
    }
    for (const schema of schemas) if (outcome.isValid) outcome.merge(this.#subschema(step, schema));
  }

  #alternatives(step: Step): void {
    const { keywords, outcome } = step;
    for (const keyword of ["anyOf", "oneOf"]) {
      if (!keywords.has(keyword)) continue;
      const alternatives = asList(keywords.get(keyword)!).map((schema) => this.#subschema(step, schema));
      const valid = alternatives.filter(({ isValid }) => isValid);
      if (valid.length === 0) outcome.failAlternatives(alternatives);
      if (valid.length > 1 && keyword === "oneOf") {
        const indexes = excerpt(valid.map((one) => alternatives.indexOf(one)).join(", "));
        outcome.fail(`must match exactly one schema in oneOf, but matches those at the indexes ${indexes}`);
      }
      for (const one of valid) outcome.merge(one);
    }
  }

  #conditions(step: Step): void {
    const { keywords, outcome } = step;
    if (keywords.has("not") && this.#subschema(step, keywords.get("not")!).isValid) {
      outcome.fail('must not match the schema in "not"');
    }
    if (!keywords.has("if")) return;
    const condition = this.#subschema(step, keywords.get("if")!);
    if (condition.isValid) outcome.merge(condition);
    outcome.merge(this.#subschema(step, keywords.get(condition.isValid ? "then" : "else") ?? true));
  }

  #unevaluated(step: Step): void {
    const { input, evaluated } = step.outcome;
    const schema = step.keywords.get(isJsonArray(input.json) ? "unevaluatedItems" : "unevaluatedProperties");
    if (schema === undefined || isScalar(input.json)) return;
    for (const child of isJsonArray(input.json) ? input.items().entries() : input.members()) {
      if (!evaluated.has(child[0])) this.#child(step, schema, child);
    }
  }
}
