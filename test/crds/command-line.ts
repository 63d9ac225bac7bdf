import type { Argument, Command, Option } from "commander";
import { program } from "../../cli/program.ts";
import { clientCommand } from "../../cli/terminal/command-options.ts";

/** A command without subcommands, and the words that select it. */
interface Leaf {
  readonly name: string;
  readonly command: Command;
}

const code = (text: string): string => `\`${text}\``;

const leavesOf = (command: Command, name: string = command.name()): Leaf[] =>
  command.commands.length === 0
    ? [{ name, command }]
    : command.commands.flatMap((one) => leavesOf(one, `${name} ${one.name()}`));

const clusterOptions = (): readonly Option[] => clientCommand("", "").options;
const OUTPUT_FLAGS: readonly string[] = ["--output", "--json"];

const flagsOf = (options: readonly Option[]): string[] => options.flatMap(({ long }) => long ?? []);

const acceptsAll = ({ command }: Leaf, flags: readonly string[]): boolean =>
  flags.every((flag) => flagsOf(command.options).includes(flag));

/** A command that has only a part of a shared group, such as `--data`, lists that part itself. */
function ownOptionsOf(leaf: Leaf): string {
  const shared = [flagsOf(clusterOptions()), OUTPUT_FLAGS].filter((flags) => acceptsAll(leaf, flags)).flat();
  const own = flagsOf(leaf.command.options).filter((flag) => !shared.includes(flag));
  return own.map(code).join(", ");
}

function argumentText(argument: Argument): string {
  const text = argument.name().toUpperCase() + (argument.variadic ? "…" : "");
  return argument.required ? text : `[${text}]`;
}

const usageOf = ({ name, command }: Leaf): string =>
  code([name, ...command.registeredArguments.map(argumentText)].join(" "));

function commandLine(leaf: Leaf): string {
  const options = ownOptionsOf(leaf);
  return `- ${usageOf(leaf)}: ${leaf.command.summary()}.${options === "" ? "" : ` Options: ${options}.`}`;
}

/** The generated paragraph of each section of docs/reference/command-line.md, by the section's heading. */
function paragraphs(): Map<string, string[]> {
  const { commands } = program();
  const leaves = commands.flatMap((command) => leavesOf(command));
  const everyCommandWith = (flags: readonly string[]): string => {
    const names = leaves.filter((leaf) => !acceptsAll(leaf, flags)).map(({ name }) => code(name));
    return `Every command except ${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
  };
  const selection = [
    `${everyCommandWith(flagsOf(clusterOptions()))} accepts these options:`,
    ...clusterOptions().map(({ flags, description }) => `- ${code(flags)}: ${description}`),
  ];
  return new Map([
    ["## Selecting a cluster", selection],
    ["## Output", [`${everyCommandWith(OUTPUT_FLAGS)} accepts \`--output json\`, \`-o json\` and \`--json\`.`]],
    ...commands.map((command): [string, string[]] => [
      `## \`tidemark ${command.name()}\``,
      leavesOf(command).map(commandLine),
    ]),
  ]);
}

/**
 * The page with its generated paragraphs rewritten. Each extends from its heading to the next empty line.
 * @throws Error if the page lacks the section of a command, or has the section of a command that does not exist.
 */
export function commandLinePage(page: string): string {
  const unwritten = paragraphs();
  const blocks = page
    .trimEnd()
    .split("\n\n")
    .map((block) => {
      const [heading = ""] = block.split("\n", 1);
      const lines = unwritten.get(heading);
      if (lines === undefined && heading.startsWith("## `tidemark ")) {
        throw new Error(`docs/reference/command-line.md has a section without a command; remove it: ${heading}`);
      }
      unwritten.delete(heading);
      return lines === undefined ? block : [heading, ...lines].join("\n");
    });
  const [missing] = unwritten.keys();
  if (missing !== undefined) throw new Error(`docs/reference/command-line.md lacks a heading; add it: ${missing}`);
  return `${blocks.join("\n\n")}\n`;
}
