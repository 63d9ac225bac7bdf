import type { Incompatibility } from "../schema-language.ts";
import type { Analysis, Parts } from "./analysis.ts";
import type { Subschema } from "./subschema.ts";

/** A rule's name is Confluent's, and describes the step from the writer's schema to the reader's. */
export interface Finding {
  readonly rule: string;
  readonly path: string;
  /** Begins with what the reader's schema does, and continues with what the writer's schema does. */
  readonly problem: readonly [reader: string, writer: string];
  /** For a new schema that is the reader's, and for one that is the writer's. */
  readonly remedy: readonly [reader: string, writer: string];
}

/** What a rule needs to compare the keywords of one of the reader's parts. */
export interface RuleContext {
  readonly reader: Subschema;
  readonly writer: Parts;
  /** The types that are valid under both. */
  readonly types: number;
  readonly analysis: Analysis;
  /** Empty if `reader` accepts every value that is valid under all of `writers`. */
  compare(reader: Subschema, writers: Parts): readonly Finding[];
}

const QUOTED_LENGTH_MAX = 100;
const PATH_LENGTH_MAX = 500;

export const shortened = (text: string, lengthMax = QUOTED_LENGTH_MAX): string =>
  text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text;
export const quoted = (name: string): string => JSON.stringify(shortened(name));

export function incompatibilityOf(finding: Finding, changed: "reader" | "writer"): Incompatibility {
  const [reader, writer] = changed === "reader" ? ["new", "old"] : ["old", "new"];
  return {
    rule: finding.rule,
    path: shortened(finding.path, PATH_LENGTH_MAX),
    problem: `the ${reader} schema ${finding.problem[0]}, but the ${writer} schema ${finding.problem[1]}`,
    remedy: finding.remedy[changed === "reader" ? 0 : 1],
  };
}

/** For a restriction that only the reader has. */
export const added = (rule: string, path: string, restriction: string): Finding => ({
  rule,
  path,
  problem: [`has ${restriction}`, "does not"],
  remedy: [`remove ${restriction}`, `keep ${restriction}`],
});
