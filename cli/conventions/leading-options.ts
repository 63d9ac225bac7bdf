import type { Command } from "commander";
import { subcommandOf } from "../terminal/command-options.ts";
import { connectionOptionsOf, leafCommands, pathOf } from "./command-tree.ts";

/**
 * Moves the connection options that precede a command's name behind it, so that `tidemark --profile prod` can be a
 * shell alias.
 * @throws CommanderError, after printing it, for options before `up`.
 */
export function withCommandFirst(root: Command, args: readonly string[]): string[] {
  const options = leafCommands(root).flatMap(connectionOptionsOf);
  const flags = new Set(options.flatMap(({ long, short }) => [long, short]));
  const rest = [...args];
  const leading: string[] = [];
  let command = root;
  while (command.commands.length > 0) {
    const [word = "", value = "-"] = rest;
    const subcommand = subcommandOf(command, word);
    if (subcommand !== undefined) {
      command = subcommand;
      rest.shift();
    } else if (word.includes("=") && flags.has(word.split("=", 1)[0])) leading.push(...rest.splice(0, 1));
    else if (flags.has(word) && !value.startsWith("-")) leading.push(...rest.splice(0, 2));
    else break;
  }
  const path = pathOf(command);
  // Other processes recognize a running `tidemark up` by its first argument.
  if (path[0] === "up" && leading.length > 0) root.error("the options of `tidemark up` must follow `up`");
  // Kafka's tools name the command with an option, such as `--list`.
  const hasKafkaAction = rest.some((word) => word.startsWith("--") && subcommandOf(command, word.slice(2)));
  const hasCommand = command.commands.length === 0 || hasKafkaAction;
  // Without a command, the error must say so, and not reject the options.
  return [...path, ...(hasCommand ? leading : []), ...rest];
}
