import { printable } from "./printable.ts";

const octal = (character: string): string =>
  Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");

function escaped(character: string): string {
  // No argument can hold NUL. A shell would cut the word there, and the command would name something else.
  if (character === "\0") return "\\\\0";
  return character === "'" || character === "\\" || printable(character) !== character ? octal(character) : character;
}

/** Quotes do not stop a terminal from acting on pasted control characters, such as ctrl-C, so those are escaped. */
export function shellWord(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  return printable(word) === word ? `'${word.replaceAll("'", "'\\''")}'` : `$'${Array.from(word, escaped).join("")}'`;
}

/** A name may start with a dash, and must then not be taken for an option. */
export const shellOption = (flag: string, value: string): string[] =>
  value.startsWith("-") ? [`${flag}=${value}`] : [flag, value];

/**
 * A `tidemark` command that can be pasted into a POSIX shell.
 * @param words  The command's name, and then its options.
 * @param names  Its arguments. They follow `--` if one starts with a dash, so that it is not taken for an option.
 */
export function shellCommand(words: readonly string[], names: readonly string[] = []): string {
  const firstOption = words.findIndex((word) => word.startsWith("-"));
  const all = names.some((name) => name.startsWith("-"))
    ? [...words, "--", ...names]
    : words.toSpliced(firstOption < 0 ? words.length : firstOption, 0, ...names);
  return ["tidemark", ...all.map(shellWord)].join(" ");
}

/** A value in a suggested command. It may contain backticks and options. */
const SHELL_QUOTES = /'[^']*'|\\'/g;
/** Messages put the user's data in double quotes. `excerpt` replaces the end of a long string with dots. */
const QUOTED_DATA = /"(?:\\.|[^"\\])*(?:"|\.{3})/;
/** Matches data too, so that a command inside it is skipped. Only a command has the group, with its arguments. */
export const DATA_OR_COMMAND = new RegExp(
  `${QUOTED_DATA.source}|(?<![^\\s(])\`tidemark ((?:${SHELL_QUOTES.source}|[^\`'\\\\])+)\``,
  "g",
);

/** The part of a command line that can have options, with its quoted values masked. It keeps its length. */
export const optionsPartOf = (line: string): string =>
  line.replaceAll(SHELL_QUOTES, ({ length }) => "_".repeat(length)).split(" -- ", 1)[0]!;

/** The command with the arguments `line` and with further options, in backticks. */
export function quotedCommand(line: string, options: readonly string[]): string {
  const end = optionsPartOf(line).length;
  return `\`${["tidemark", line.slice(0, end), ...options.map(shellWord)].join(" ")}${line.slice(end)}\``;
}

function lacksOptions(line: string, options: readonly string[]): boolean {
  if (line === "status") return !options.includes("--bootstrap") && !options.includes("--command-config");
  // Any other single word only names a command.
  if (/^(up |verify |\S+$)/.test(line)) return false;
  return !/ --(data|cluster|bootstrap|profile|help)( |$)/.test(optionsPartOf(line));
}

/**
 * Adds the options that select a cluster to each `tidemark` command that the text has in backticks. Brokers and
 * controllers write advice without them, because they do not know how an administrator reaches the cluster.
 */
export const withClusterOptions = (text: string, options: readonly string[]): string =>
  text.replaceAll(DATA_OR_COMMAND, (match, line: string | undefined) =>
    line !== undefined && lacksOptions(line, options) ? quotedCommand(line, options) : match,
  );
