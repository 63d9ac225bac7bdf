import type { Command, Option } from "commander";
import { connectionOptionsOf } from "../conventions/command-tree.ts";
import { commonValuesOf } from "./common-values.ts";

/*
 * Every script reduces the words before the cursor to a position, and looks that position up in a table:
 *
 *   tidemark topics            a subcommand or an argument follows
 *   tidemark topics list -     an option follows
 *   tidemark topics list -o    that option's value follows
 *
 * Connection options and their values may precede a subcommand, and do not change the position.
 *
 * The table is part of the script, so that completion is fast and needs no cluster.
 */

export interface Word {
  readonly text: string;
  readonly description: string;
}

export type Candidates = "files" | "profiles" | "contexts" | readonly Word[];

/** Prints the profile names, in every shell's syntax. */
export const LIST_PROFILES = "command tidemark profiles list 2>/dev/null | awk 'NR > 1 { print $1 }'";

/** Prints the context names of the default kubeconfig, if kubectl is installed. It connects to no cluster. */
export const LIST_CONTEXTS = "env kubectl config get-contexts -o name 2>/dev/null";

/** For bash and zsh. */
export const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

const flagsOf = ({ long, short }: Option): string[] => [long, short].filter((flag) => flag !== undefined);

function valuesOf(syntax: string, choices: readonly string[] = []): Candidates {
  if (/\bprofile\b/.test(syntax)) return "profiles";
  if (syntax.startsWith("--context ")) return "contexts";
  if (/\b(files?|directory)\b/.test(syntax)) return "files";
  return choices.map((text) => ({ text, description: "" }));
}

function operandsOf({ commands, registeredArguments }: Command): Candidates {
  if (commands.length > 0) return commands.map((one) => ({ text: one.name(), description: one.summary() }));
  const names = registeredArguments.map((argument) => argument.name());
  return valuesOf(
    names.join(" "),
    registeredArguments.flatMap(({ argChoices = [] }) => argChoices),
  );
}

function* positionsOf(command: Command, position: string): Generator<[string, Candidates]> {
  const leading = command.commands.length === 0 ? [] : connectionOptionsOf(command);
  const options = [...command.createHelp().visibleOptions(command), ...leading];
  yield [position, operandsOf(command)];
  yield [
    `${position} -`,
    options.flatMap((one) => flagsOf(one).map((text) => ({ text, description: one.description }))),
  ];
  for (const option of options.filter(({ required }) => required)) {
    const values = valuesOf(option.flags, option.argChoices ?? commonValuesOf(option));
    for (const flag of flagsOf(option)) yield [`${position} ${flag}`, values];
  }
  for (const subcommand of command.commands) {
    for (const name of [subcommand.name(), ...subcommand.aliases()])
      yield* positionsOf(subcommand, `${position} ${name}`);
  }
}

/** The table's rows: each distinct statement that `statementFor` returns, with its positions. */
export function tableOf(
  root: Command,
  statementFor: (candidates: Candidates) => string,
): { statement: string; positions: string[] }[] {
  const rows = Map.groupBy(positionsOf(root, root.name()), ([, candidates]) => statementFor(candidates));
  return [...rows].map(([statement, entries]) => ({ statement, positions: entries.map(([position]) => position) }));
}

/** The table as a function of bash and zsh. It sets `kind` and `candidates`, and fails for an unknown position. */
export function lookupFunction(root: Command, format: (word: Word) => string): string {
  const rows = tableOf(root, (candidates) =>
    typeof candidates === "string"
      ? `kind=${candidates}`
      : `kind=words candidates=(${candidates.map(format).map(quoted).join(" ")})`,
  );
  const cases = rows.map(({ statement, positions }) => `    ${positions.map(quoted).join("|")}) ${statement} ;;`);
  return ["_tidemark_lookup() {", '  case "$1" in', ...cases, "    *) return 1 ;;", "  esac", "}"].join("\n");
}
