import { JsonNumber, printJson } from "../json-text.ts";
import { UNIT_RULE, unitRemedy } from "../units.ts";
import { typesOf } from "./analysis.ts";
import { ANY_TYPE, TYPES } from "./keywords.ts";
import { typeOf } from "./linker.ts";
import { added, type Finding, quoted, type RuleContext, shortened } from "./rule-context.ts";
import { Subschema } from "./subschema.ts";

/** The types of the values that a keyword restricts, by the end of its name. */
const RESTRICTED_TYPES: readonly [RegExp, number][] = [
  [/(imum|multipleOf)$/, TYPES.number],
  [/(Length|pattern|Encoding|MediaType)$/, TYPES.string],
  [/format$/, TYPES.string | TYPES.number],
  [/(Items|[cC]ontains)$/, TYPES.array],
  [/(Properties|Names)$/, TYPES.object],
];

const restricts = (keyword: string, types: number): boolean =>
  (types & (RESTRICTED_TYPES.find(([name]) => name.test(keyword))?.[1] ?? ANY_TYPE)) !== 0;

const ruleName = (keyword: string): string => keyword.replace("$", "").replace(/[A-Z]/g, "_$&").toUpperCase();

export function typeNames(types: number): string {
  if (types === 0 || types === ANY_TYPE) return types === 0 ? "no value" : "any type";
  const names = Object.entries(TYPES).flatMap(([name, mask]) => ((types & mask) === mask ? [name] : []));
  return names.filter((name) => name !== "integer" || !names.includes("number")).join(" or ");
}

export function compareTypes({ reader, writer, types }: RuleContext): Finding[] {
  const written = typesOf(writer);
  if (types === written) return [];
  // As in Confluent's registry, a schema with `properties` and without `type` describes objects.
  if (written === ANY_TYPE && types & TYPES.object && writer.some((part) => part.properties.size > 0)) return [];
  return [
    {
      rule: types === 0 ? "TYPE_CHANGED" : "TYPE_NARROWED",
      path: reader.path,
      problem: [`allows ${typeNames(reader.types)}`, `allows ${typeNames(written)}`],
      remedy: [`allow ${typeNames(written)}`, `allow only ${typeNames(reader.types)}`],
    },
  ];
}

export function compareUnits({ reader: { unit, path }, writer }: RuleContext): Finding[] {
  const units = writer.flatMap((part) => part.unit ?? []);
  const [written] = units;
  if (unit === null || written === undefined || units.includes(unit)) return [];
  return [
    {
      rule: UNIT_RULE,
      path,
      problem: [`has ${unit}`, `has ${written}`],
      remedy: [unitRemedy(written), unitRemedy(unit)],
    },
  ];
}

export function compareEnums({ reader, writer }: RuleContext): Finding[] {
  const accepted = reader.values;
  if (accepted === null) return [];
  const enums = writer.flatMap((part) => part.values ?? []);
  if (enums.length === 0) return [added("ENUM_ADDED", reader.path, "the enum or const")];
  const written = typesOf(writer);
  const missing = [...enums[0]!].filter(
    ([text, value]) => !accepted.has(text) && typeOf(value) & written && enums.every((values) => values.has(text)),
  );
  if (missing.length === 0) return [];
  const values = shortened(Array.from(missing.slice(0, 20), ([, value]) => printJson(value)).join(", "));
  return [
    {
      rule: [...accepted.keys()].every((text) => enums[0]!.has(text)) ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED",
      path: reader.path,
      problem: [`does not allow ${values}`, "does"],
      remedy: [`keep ${values} in the enum`, `remove ${values} from the enum`],
    },
  ];
}

export function compareLimits(context: RuleContext): Finding[] {
  const { reader, types } = context;
  return [...reader.limits].flatMap(([keyword, limit]) => {
    if (keyword.endsWith("Contains") || !restricts(keyword, types)) return [];
    return compareLimit(context, keyword, limit);
  });
}

function compareLimit({ reader, writer }: RuleContext, keyword: string, limit: JsonNumber): Finding[] {
  if (/^min[A-Z]/.test(keyword) && limit.value === 0) return [];
  if (writer.some((part) => [...part.limits].some((written) => implies(written, [keyword, limit])))) return [];
  const [path, rule, source] = [`${reader.path}/${keyword}`, ruleName(keyword), shortened(limit.source)];
  const old = writer.find((part) => part.limits.has(keyword))?.limits.get(keyword);
  if (old === undefined) return [added(`${rule}_ADDED`, path, `${keyword} ${source}`)];
  const [change, looser, tighter] =
    keyword === "multipleOf"
      ? [isMultiple(limit, old) ? "EXPANDED" : "CHANGED", "a divisor of it", "a multiple of it"]
      : /max/i.test(keyword)
        ? ["DECREASED", "more", "less"]
        : ["INCREASED", "less", "more"];
  const oldSource = shortened(old.source);
  return [
    {
      rule: `${rule}_${change}`,
      path,
      problem: [`has ${keyword} ${source}`, `has ${oldSource}`],
      remedy: [`set ${keyword} to ${oldSource} or ${looser}`, `set ${keyword} to ${source} or ${tighter}`],
    },
  ];
}

type Limit = readonly [keyword: string, value: JsonNumber];

function implies([writtenKeyword, written]: Limit, [keyword, limit]: Limit): boolean {
  const inclusive = (name: string): string => name.replace("exclusiveM", "m");
  if (inclusive(writtenKeyword) !== inclusive(keyword)) return false;
  if (keyword === "multipleOf") return isMultiple(written, limit);
  const [left, right] = comparable(written, limit);
  if (left === right) return writtenKeyword === keyword || keyword === inclusive(keyword);
  return /max/i.test(keyword) ? left < right : left > right;
}

/** Limits of 64-bit integers can differ although they round to the same double. */
function comparable(...numbers: [JsonNumber, JsonNumber]): [bigint, bigint] | [number, number] {
  const [first, second] = numbers;
  const areIntegers = numbers.every((number) => number.isIntegerLiteral);
  return areIntegers ? [BigInt(first.source), BigInt(second.source)] : [first.value, second.value];
}

/** Uses decimal arithmetic, in which 0.3 is a multiple of 0.1. */
function isMultiple(multiple: JsonNumber, divisor: JsonNumber): boolean {
  if (!Number.isFinite(multiple.value + divisor.value)) return multiple.normalized === divisor.normalized;
  const [digits, power = 0] = multiple.normalized.split("e");
  const [divisorDigits, divisorPower = 0] = divisor.normalized.split("e");
  const shift = BigInt(power) - BigInt(divisorPower);
  return shift >= 0n && (BigInt(digits!) * 10n ** shift) % BigInt(divisorDigits!) === 0n;
}

/** Patterns, formats, conditions and the like may stay or be removed from the reader, but not change. */
export function compareOpaqueKeywords(context: RuleContext): Finding[] {
  const { reader, writer, types, analysis } = context;
  return [...reader.opaque].flatMap(([keyword, value]) => {
    if (!restricts(keyword, types)) return [];
    const candidates = writer.filter((part) => part.opaque.has(keyword));
    const equal = candidates.filter((part) => analysis.areEqual(part.opaque.get(keyword)!, value));
    if (equal.length > 0) return keyword === "contains" ? compareContainsLimits({ ...context, writer: equal }) : [];
    const path = `${reader.path}/${keyword}`;
    const subject = value.schemas.length === 0 ? `${keyword} ${quoted(value.text)}` : `"${keyword}"`;
    if (candidates.length === 0) return [added(`${ruleName(keyword)}_ADDED`, path, subject)];
    const scope = keyword.startsWith("unevaluated")
      ? `the schema that has ${subject}`
      : keyword === "if"
        ? '"if", "then" and "else"'
        : `"${keyword}"`;
    return {
      rule: `${ruleName(keyword)}_CHANGED`,
      path,
      problem: [`has ${subject}`, "differs there, and the registry cannot compare the two"],
      remedy: [`keep ${scope} unchanged, or remove "${keyword}"`, `keep ${scope} unchanged`],
    };
  });
}

function compareContainsLimits(context: RuleContext): Finding[] {
  const minimumOf = (part: Subschema): JsonNumber => part.limits.get("minContains") ?? new JsonNumber("1");
  const { reader, writer } = context;
  const maximum = reader.limits.get("maxContains");
  const minimums = writer.map(
    (part) => new Subschema(part.path, { limits: new Map([["minContains", minimumOf(part)]]) }),
  );
  return [
    ...compareLimit({ ...context, writer: minimums }, "minContains", minimumOf(reader)),
    ...(maximum === undefined ? [] : compareLimit(context, "maxContains", maximum)),
  ];
}

/** The reader may exclude only what the writer excludes too, so the roles are reversed. */
export function compareNot({ reader, writer, compare }: RuleContext): Finding[] {
  const excluded = reader.not;
  if (excluded === null || writer.some(({ not }) => not !== null && compare(not, [excluded]).length === 0)) return [];
  return [
    {
      rule: "NOT_TYPE_EXTENDED",
      path: `${reader.path}/not`,
      problem: ['excludes values with "not"', "does not exclude all of them"],
      remedy: ["exclude only what the old schema excludes", "exclude everything that the old schema excludes"],
    },
  ];
}
