import { type Command, Help, type Option } from "commander";
import { connectionOptionsOf } from "./command-tree.ts";
import { examplesOf } from "./examples.ts";

/** The width without a terminal. */
const COLUMNS_DEFAULT = 80;
/** Longer lines are hard to read. */
const COLUMNS_MAX = 120;
/** A term that is wider than this share of a line gets a line of its own, and does not widen the first column. */
const TERM_SHARE_MAX = 1 / 3;
const INDENT = "  ";
/** These follow the command's own options. */
const COMMON_FLAGS = ["--output", "--json", "--help"];

type Item = readonly [term: string, description: string];

/** Joins words into lines of at most `width` characters. A longer word gets a line of its own. */
function filled(words: readonly string[], width: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

const wrapped = (text: string, width: number): string[] => filled(text.split(/\s+/), width);

function itemLines([term, description]: Item, layout: { termWidth: number; width: number }): string[] {
  const { termWidth, width } = layout;
  const margin = " ".repeat(termWidth + 2 * INDENT.length);
  const [first = "", ...rest] = wrapped(description, width - margin.length);
  const head =
    term.length > termWidth ? [INDENT + term, margin + first] : [(INDENT + term).padEnd(margin.length) + first];
  return [...head, ...rest.map((line) => margin + line)];
}

/** A shell reads the lines as one command. An option stays on the line of its value. */
function exampleLines(example: string, width: number): string[] {
  if (INDENT.length + example.length <= width) return [INDENT + example];
  const continuation = ` \\\n${INDENT.repeat(2)}`;
  const parts = example.match(/(?:--\S+ (?!--))?(?:'[^']*'|\S)+/g) ?? [];
  return (INDENT + filled(parts, width - continuation.length + 1).join(continuation)).split("\n");
}

/** The lists of the help, by their headings. */
function listsOf(command: Command, help: Help): [string, Item[]][] {
  const connection = connectionOptionsOf(command);
  const rank = ({ long = "" }: Option): number => COMMON_FLAGS.indexOf(long);
  const own = help.visibleOptions(command).filter((option) => !connection.includes(option));
  const optionItem = (option: Option): Item => {
    const description = help.optionDescription(option).replace(" (default: [])", "");
    return [option.flags, option.mandatory ? `${description} (required)` : description];
  };
  const commandItem = (one: Command): Item => [
    help.subcommandTerm(one).replace(" [options]", ""),
    help.subcommandDescription(one),
  ];
  return [
    ["Commands:", help.visibleCommands(command).map(commandItem)],
    ["Arguments:", help.visibleArguments(command).map((one) => [one.name(), help.argumentDescription(one)])],
    ["Options:", own.toSorted((a, b) => rank(a) - rank(b)).map(optionItem)],
    ["Connection options (may also precede the command):", connection.map(optionItem)],
  ];
}

/** @param columns  The terminal's width; undefined or 0 if it is unknown. */
export function helpText(command: Command, columns: number | undefined): string {
  const width = Math.min(columns || COLUMNS_DEFAULT, COLUMNS_MAX);
  const help = new Help();
  const lists = listsOf(command, help).filter(([, items]) => items.length > 0);
  const termWidths = lists.flatMap(([, items]) => items.map(([term]) => term.length));
  const termWidth = Math.max(0, ...termWidths.filter((length) => length <= width * TERM_SHARE_MAX));
  const summary = command.summary().replace(/^(.)(.*)$/, (_, first: string, rest) => `${first.toUpperCase()}${rest}.`);
  const paragraphs = [`Usage: ${help.commandUsage(command)}`, summary, command.description()];
  const sections = [
    ...paragraphs.filter((text) => text !== "").map((text) => wrapped(text, width)),
    ...lists.map(([heading, items]) => [heading, ...items.flatMap((item) => itemLines(item, { termWidth, width }))]),
    ["Examples:", ...examplesOf(command).flatMap((example) => exampleLines(example, width))],
  ];
  return `${sections.map((lines) => lines.join("\n")).join("\n\n")}\n`;
}
