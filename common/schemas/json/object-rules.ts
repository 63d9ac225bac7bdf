import { type Analysis, type Parts, typesOf } from "./analysis.ts";
import { pointerToken } from "./keywords.ts";
import { added, type Finding, quoted, type RuleContext } from "./rule-context.ts";
import type { Subschema } from "./subschema.ts";

export const compareObjects = (context: RuleContext): Finding[] => [
  ...compareNamedProperties(context),
  ...compareOtherProperties(context),
  ...compareRequired(context),
  ...compareDependencies(context),
];

/** One of a part's schemas that applies to a property. */
interface Applied {
  readonly schema: Subschema;
  /** Empty, unless that depends on patterns that cannot be evaluated. Equal conditions hold for the same names. */
  readonly condition: string;
}

const schemasOf = (applied: readonly Applied[]): Parts => applied.map(({ schema }) => schema);

function appliedTo(name: string, part: Subschema, analysis: Analysis): Applied[] {
  analysis.charge(1);
  const declared = part.properties.get(name);
  const applied: Applied[] = declared === undefined ? [] : [{ schema: declared, condition: "" }];
  for (const [pattern, schema] of part.patternProperties) {
    const matches = analysis.matches({ pattern, name });
    if (matches !== false) applied.push({ schema, condition: matches ? "" : JSON.stringify(pattern) });
  }
  const conditions = applied.map(({ condition }) => condition);
  if (part.additionalProperties !== null && !conditions.includes(""))
    applied.push({ schema: part.additionalProperties, condition: conditions.map((it) => `not ${it}`).join() });
  return applied;
}

/** Compares the properties that one of the schemas lists in `properties`. */
function compareNamedProperties({ reader, writer, analysis, compare }: RuleContext): Finding[] {
  const writtenNames = new Set(writer.flatMap((part) => [...part.properties.keys()]));
  return [...new Set([...reader.properties.keys(), ...writtenNames])].flatMap((name) => {
    const written = writer.flatMap((part) => appliedTo(name, part, analysis));
    return appliedTo(name, reader, analysis).flatMap(({ schema, condition }) => {
      const known = written.filter((it) => it.condition === "" || it.condition === condition);
      const findings = compare(schema, schemasOf(known));
      if (findings.length === 0 || (reader.properties.has(name) && writtenNames.has(name))) return findings;
      const path = `${reader.path}/properties/${pointerToken(name)}`;
      if (writtenNames.has(name)) return removedProperty(name, path, typesOf(analysis.partsOf([schema])) === 0);
      return addedProperty(name, path, analysis.partsOf(schemasOf(written)).length === 0);
    });
  });
}

const CLOSE_THE_MODEL =
  'register one version with "additionalProperties": false under the compatibility level NONE, ' +
  "after which optional properties can be added";

const addedProperty = (name: string, path: string, isOpen: boolean): Finding => ({
  rule: isOpen ? "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL" : "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
  path,
  problem: [
    `restricts the property ${quoted(name)}`,
    `allows it as an additional property with ${isOpen ? "any value" : "other values"}`,
  ],
  remedy: [
    isOpen
      ? `remove the property, or ${CLOSE_THE_MODEL}`
      : "let the property accept all that the old additionalProperties or patternProperties accept",
    "keep the property",
  ],
});

const removedProperty = (name: string, path: string, isClosed: boolean): Finding => ({
  rule: isClosed
    ? "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL"
    : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
  path,
  problem: [
    `lacks the property ${quoted(name)} and ${isClosed ? "allows no" : "restricts"} additional properties`,
    isClosed ? "has it" : "has it with other values",
  ],
  remedy: [
    "keep the property, which may be optional",
    isClosed
      ? "remove the property: a schema without additional properties can gain one only under the level BACKWARD"
      : "restrict the property as the old additionalProperties or patternProperties do",
  ],
});

/** Compares the properties that no schema lists: those that match a pattern of the reader, and then the rest. */
function compareOtherProperties({ reader, writer, analysis, compare }: RuleContext): Finding[] {
  /** A part applies one of its patterns or else `additionalProperties`. One part that is strict enough suffices. */
  const check = (schema: Subschema, mayApply: (pattern: string) => boolean): readonly Finding[] => {
    let findings = compare(schema, []);
    for (const { patternProperties, additionalProperties } of writer) {
      analysis.charge(1 + patternProperties.size);
      if (findings.length === 0 || additionalProperties === null) continue;
      const patterns = [...patternProperties].filter(([pattern]) => mayApply(pattern));
      findings = [additionalProperties, ...patterns.map(([, it]) => it)].flatMap((it) => compare(schema, [it]));
    }
    return findings;
  };
  const findings = [...reader.patternProperties].flatMap(([pattern, schema]) => {
    const same = writer.flatMap((part) => part.patternProperties.get(pattern) ?? []);
    if (same.length > 0) return compare(schema, same);
    if (check(schema, (other) => !areDisjoint(pattern, other)).length === 0) return [];
    return added("PATTERN_PROPERTY_ADDED", schema.path, `the pattern ${quoted(pattern)} in patternProperties`);
  });
  const additional = reader.additionalProperties;
  if (additional === null) return findings;
  const others = check(additional, (pattern) => !reader.patternProperties.has(pattern));
  if (others.length === 0) return findings;
  const isClosed = typesOf(analysis.partsOf([additional])) === 0;
  if (!isClosed && writer.some((part) => part.additionalProperties !== null)) return [...findings, ...others];
  return findings.concat({
    rule: isClosed ? "ADDITIONAL_PROPERTIES_REMOVED" : "ADDITIONAL_PROPERTIES_NARROWED",
    path: additional.path,
    problem: [`${isClosed ? "allows no" : "restricts"} additional properties`, "allows others"],
    remedy: [
      "keep the old additionalProperties and patternProperties, or register this version under the level NONE",
      "keep the old additionalProperties and patternProperties",
    ],
  });
}

/** Recognizes only patterns that start with different literal text, such as `^x-` and `^y-`. */
function areDisjoint(...patterns: [string, string]): boolean {
  const [first, second] = patterns.map((it) => (it.includes("|") ? "" : (/^\^([\w-]*)(?![?*{])/.exec(it)?.[1] ?? "")));
  return !first!.startsWith(second!) && !second!.startsWith(first!);
}

function compareRequired({ reader, writer, analysis }: RuleContext): Finding[] {
  return [...reader.required].flatMap((name) => {
    analysis.charge(writer.length);
    if (writer.some((part) => part.required.has(name))) return [];
    const property = reader.properties.get(name);
    // As in Confluent's registry, the reader is expected to fill in the default.
    if (property !== undefined && analysis.withMembers(property).some((member) => member.hasDefault)) return [];
    const isNew = property !== undefined && !writer.some((part) => part.properties.has(name));
    const model = writer.some((part) => part.additionalProperties !== null) ? "UNOPEN" : "OPEN";
    return {
      rule: isNew ? `REQUIRED_PROPERTY_ADDED_TO_${model}_CONTENT_MODEL` : "REQUIRED_ATTRIBUTE_ADDED",
      path: `${reader.path}/properties/${pointerToken(name)}`,
      problem: [`requires the property ${quoted(name)} without a default`, "does not require it"],
      remedy: ['remove the property from "required", or give it a default', 'keep the property in "required"'],
    };
  });
}

function compareDependencies({ reader, writer, analysis, compare }: RuleContext): Finding[] {
  const names = [...reader.dependentRequired].flatMap(([name, dependents]) => {
    analysis.charge((1 + dependents.size) * writer.length);
    const written = writer.flatMap((part) => part.dependentRequired.get(name) ?? []);
    const missing = [...dependents].find((dependent) => !written.some((it) => it.has(dependent)));
    if (missing === undefined) return [];
    const rule = written.length === 0 ? "DEPENDENCY_ARRAY_ADDED" : "DEPENDENCY_ARRAY_EXTENDED";
    return added(rule, reader.path, `the dependency of ${quoted(name)} on ${quoted(missing)}`);
  });
  const schemas = [...reader.dependentSchemas].flatMap(([name, schema]) => {
    analysis.charge(writer.length);
    const written: Parts = writer.flatMap((part) => part.dependentSchemas.get(name) ?? []);
    if (written.length > 0) return compare(schema, written);
    return added("DEPENDENCY_SCHEMA_ADDED", schema.path, `the dependent schema of ${quoted(name)}`);
  });
  return [...names, ...schemas];
}
