import type { Command, Option } from "commander";
import { optionOf, subcommandOf } from "../terminal/command-options.ts";

/** The words that select a command, without `tidemark`. */
export const pathOf = (command: Command): string[] =>
  command.parent === null ? [] : [...pathOf(command.parent), command.name()];

export const rootOf = (command: Command): Command => (command.parent === null ? command : rootOf(command.parent));

/** The commands without subcommands, at or below `command`. */
export const leafCommands = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leafCommands);

/** The command that the first of `words` select; `command` itself if they select none. */
export function commandAt(command: Command, [word = "", ...rest]: readonly string[]): Command {
  const subcommand = subcommandOf(command, word);
  return subcommand === undefined ? command : commandAt(subcommand, rest);
}

/** The options that say where a cluster is, and how to authenticate there. */
const CLUSTER_KEYS = ["data", "bootstrap", "cluster", "commandConfig", "kubeconfig", "context", "profile"];
/** The same for a schema registry or an object store. */
const SERVICE_KEYS = [
  ...["schemaRegistry", "schemaRegistryAuthFile", "schemaRegistryCaFile"],
  ...["url", "authFile", "caFile"],
  "store",
];

/**
 * The connection options of a command. Those of a command group are the ones that select a cluster in any of its
 * commands. A command without `--profile` has none: `up` and `profiles set` define a cluster with the same flags.
 */
export function connectionOptionsOf(command: Command): Option[] {
  const connecting = leafCommands(command).filter((leaf) => optionOf(leaf, "--profile") !== undefined);
  const options = connecting.flatMap((leaf) => leaf.options);
  const keys = command.commands.length === 0 ? [...CLUSTER_KEYS, ...SERVICE_KEYS] : CLUSTER_KEYS;
  return keys.flatMap((key) => options.find((option) => option.attributeName() === key) ?? []);
}
