import { reject } from "../limits.ts";
import { Analysis, type Parts, typesOf } from "./analysis.ts";
import { compareArrays } from "./array-rules.ts";
import { TYPES } from "./keywords.ts";
import { compareObjects } from "./object-rules.ts";
import { type Finding, type RuleContext, shortened } from "./rule-context.ts";
import { Subschema } from "./subschema.ts";
import {
  compareEnums,
  compareLimits,
  compareNot,
  compareOpaqueKeywords,
  compareTypes,
  compareUnits,
  typeNames,
} from "./value-rules.ts";

/** References can nest subschemas more deeply than their text does. The call stack has room for this many levels. */
const DEPTH_MAX = 400;
const FINDINGS_MAX = 50;
const STEPS_PER_PAIR = 10;

const SINGLE_TYPES = Object.entries(TYPES)
  .filter(([name]) => name !== "integer")
  .map(([, types]) => new Subschema("", { types, size: 1 }));

/**
 * Decides whether a reader's schema accepts every document that is valid under a writer's schema, and rejects what it
 * cannot prove. It makes Confluent's four exceptions:
 * - A property with a default may become required.
 * - The branches of the reader's `oneOf` are assumed not to overlap.
 * - A schema with `properties` may gain `"type": "object"`.
 * - A value with `"connect.type": "bytes"` may change its type.
 */
export class Comparison {
  readonly #analysis = new Analysis();
  readonly #results = new Map<string, readonly Finding[]>();
  /** The pairs that are being compared, and whether a recursive schema has reached them again. */
  readonly #open = new Map<string, boolean>();
  /** The compatible pairs, in the order of their results. */
  readonly #accepted: string[] = [];
  readonly #comparesValues: boolean;
  #depth = 0;

  constructor({ comparesValues }: { comparesValues: boolean }) {
    this.#comparesValues = comparesValues;
  }

  /** Empty if `reader` accepts every value that is valid under all of `writers`. */
  readonly compare = (reader: Subschema, writers: Parts): readonly Finding[] => {
    const writer = this.#analysis.partsOf(writers);
    const findings = this.#compareSchema(reader, writer);
    return findings.length > 0 ? findings : this.#compareUnionKeywords(reader, writer);
  };

  /**
   * A pair that is reached again while it is open is assumed to be compatible. If it turns out not to be, the pairs
   * that were accepted in the meantime are forgotten. A rejection never depends on an assumption.
   */
  #compareSchema(reader: Subschema, writer: Parts): readonly Finding[] {
    this.#analysis.charge(STEPS_PER_PAIR + writer.length);
    const key = this.#analysis.keyOf([reader, ...writer]);
    if (this.#open.has(key)) this.#open.set(key, true);
    const known = this.#open.has(key) ? [] : this.#results.get(key);
    if (known !== undefined) return known;
    const acceptedBefore = this.#accepted.length;
    this.#open.set(key, false);
    const findings = distinct(this.#analysis.partsOf([reader]).flatMap((part) => this.#comparePart(part, writer)));
    if (findings.length === 0) this.#accepted.push(key);
    else if (this.#open.get(key))
      for (const stale of this.#accepted.splice(acceptedBefore)) this.#results.delete(stale);
    this.#open.delete(key);
    this.#results.set(key, findings);
    return findings;
  }

  #comparePart(reader: Subschema, writer: Parts): readonly Finding[] {
    this.#analysis.charge(writer.reduce((steps, part) => steps + part.size, STEPS_PER_PAIR + reader.size));
    if (typesOf(writer) === 0) return [];
    if (++this.#depth > DEPTH_MAX) reject(`its references are nested more than ${DEPTH_MAX} levels deep`);
    try {
      const unions = writer.filter((part) => part.union !== null);
      if (unions.length === 0)
        return reader.union === null ? this.#compareKeywords(reader, writer) : this.#findBranch(reader, writer);
      // These cases avoid comparing every combination of the branches of several unions.
      if (reader.union === null && this.#compareKeywords(reader, writer).length === 0) return [];
      if (unions.length > 1 && unions.some((union) => this.#comparePart(reader, [union]).length === 0)) return [];
      return this.#compareEachBranch(reader, writer, unions[0]!);
    } finally {
      this.#depth--;
    }
  }

  /** The reader must accept every branch of the writer's union. */
  #compareEachBranch(reader: Subschema, writer: Parts, { union }: Subschema): readonly Finding[] {
    const rest = writer.filter((part) => part.union !== union);
    for (const branch of union!.branches) {
      const findings = this.#comparePart(reader, [...new Set([...rest, ...this.#analysis.partsOf([branch])])]);
      if (findings.length > 0) return findings;
    }
    return [];
  }

  /** One branch of the reader's union must accept the writer, or one branch for each of the writer's types. */
  #findBranch(reader: Subschema, writer: Parts): readonly Finding[] {
    const written = typesOf(writer);
    const rejections: (readonly Finding[])[] = [];
    const tags = new Set(writer.map((part) => this.#analysis.tagOf(part)));
    const [likely, others]: [Subschema[], Subschema[]] = [[], []];
    for (const branch of reader.union!.branches) {
      const parts = this.#analysis.partsOf([branch]);
      const mayAccept = (typesOf(parts) & written) !== 0 || parts.some((part) => part.isConnectBytes);
      if (mayAccept) (parts.some((part) => tags.has(this.#analysis.tagOf(part))) ? likely : others).push(branch);
    }
    for (const branch of [...likely, ...others]) {
      const findings = this.#compareSchema(branch, writer);
      if (findings.length === 0) return [];
      rejections.push(findings);
    }
    const types = SINGLE_TYPES.filter((type) => type.types & written);
    if (types.length > 1) return types.flatMap((type) => this.#comparePart(reader, [...writer, type]));
    if (rejections.length === 1) return rejections[0]!;
    const source = writer.find((part) => part.path !== "")?.path;
    const values = `the values of type ${typeNames(written)}${source === undefined ? "" : ` at ${shortened(source)}`}`;
    const finding: Finding = {
      rule: rejections.length === 0 ? "SUM_TYPE_NARROWED" : "COMBINED_TYPE_SUBSCHEMAS_CHANGED",
      path: reader.path,
      problem: [`has no branch for all of ${values}`, "allows them"],
      remedy: ["keep a branch that accepts these values", "allow only values that one of the old branches accepts"],
    };
    const [closest = []] = rejections.sort((first, second) => first.length - second.length);
    return [finding, ...closest];
  }

  #compareKeywords(reader: Subschema, writer: Parts): readonly Finding[] {
    const types = reader.types & typesOf(writer);
    const context: RuleContext = { reader, writer, types, analysis: this.#analysis, compare: this.compare };
    const units = this.#comparesValues ? compareUnits(context) : [];
    if (types === 0 && reader.isConnectBytes && writer.some((part) => part.isConnectBytes)) return units;
    if (types === 0) return compareTypes(context);
    return [
      ...units,
      ...compareTypes(context),
      ...compareEnums(context),
      ...compareLimits(context),
      ...compareOpaqueKeywords(context),
      ...compareNot(context),
      ...(types & TYPES.object ? compareObjects(context) : []),
      ...(types & TYPES.array ? compareArrays(context) : []),
    ];
  }

  /** Turning `anyOf` into `oneOf` rejects the values that match several branches, unless their types differ. */
  #compareUnionKeywords(reader: Subschema, writer: Parts): readonly Finding[] {
    const having = (parts: Parts, keyword: string): Parts => parts.filter((part) => part.union?.keyword === keyword);
    if (having(writer, "anyOf").length === 0 || having(writer, "oneOf").length > 0) return [];
    return having(this.#analysis.partsOf([reader]), "oneOf").flatMap(({ path, union }) => {
      const types = union!.branches.map((branch) => typesOf(this.#analysis.partsOf([branch])));
      if (SINGLE_TYPES.every((type) => types.filter((it) => it & type.types).length <= 1)) return [];
      return {
        rule: "COMBINED_TYPE_CHANGED",
        path,
        problem: ["has oneOf", "has anyOf, which allows a value to match several branches"],
        remedy: ["keep anyOf", "keep oneOf"],
      };
    });
  }
}

function distinct(findings: readonly Finding[]): Finding[] {
  const kept: Finding[] = [];
  for (const finding of findings) {
    if (kept.length === FINDINGS_MAX) break;
    const { rule, path, problem } = finding;
    if (!kept.some((it) => it.rule === rule && it.path === path && it.problem[0] === problem[0])) kept.push(finding);
  }
  return kept;
}
