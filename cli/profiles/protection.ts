import type { Command } from "commander";
import { TidemarkError } from "#base/errors.ts";
import { shellWord } from "#base/shell-command.ts";
import { type ConfirmationOptions, isConfirmed, isInteractive } from "../client/confirmation.ts";
import { DESTRUCTIVE_COMMANDS } from "./destructive-commands.ts";

const pathOf = (command: Command): string =>
  command.parent?.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();

/** Adds `--yes` to the destructive commands that lack it. */
export function addYesOptions(command: Command): void {
  for (const subcommand of command.commands) addYesOptions(subcommand);
  if (!Object.hasOwn(DESTRUCTIVE_COMMANDS, pathOf(command))) return;
  if (command.options.some(({ long }) => long === "--yes")) return;
  command.option("--yes", "do not ask for confirmation if the profile is protected");
}

/**
 * Runs before a command's action, after `applyProfile`.
 * @param words  The command line, for the question.
 * @throws TidemarkError if the profile is protected, and a destructive command is not confirmed.
 */
export async function confirmIfProtected(command: Command, words: readonly string[]): Promise<void> {
  const path = pathOf(command);
  const rule = DESTRUCTIVE_COMMANDS[path];
  const options = command.opts<ConfirmationOptions & { readonly dryRun?: boolean; readonly url?: string }>();
  const { isProtected, dryRun, yes, profile, cluster, bootstrap, url } = options;
  if (!isProtected || dryRun || yes || !rule?.when(options)) return;

  if (!isInteractive(options.output)) {
    throw new TidemarkError(
      "REFUSED",
      `nothing was changed, because profile ${profile} is protected; add --yes to run \`${path}\``,
    );
  }
  if (rule.asksItself(options)) return;
  const name = url ?? bootstrap ?? (cluster === undefined ? "the cluster" : `Cluster ${cluster}`);
  const question = `The profile is protected. Run \`tidemark ${words.map(shellWord).join(" ")}\`?`;
  if (!(await isConfirmed(question, options, { name }))) throw new TidemarkError("REFUSED", "nothing was changed");
}
