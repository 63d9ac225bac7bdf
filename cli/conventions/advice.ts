import { existsSync } from "node:fs";
import type { Command, Option } from "commander";
import { withoutSecrets } from "#base/redaction.ts";
import { DATA_OR_COMMAND, optionsPartOf, quotedCommand } from "#base/shell-command.ts";
import { flagsIn, optionOf } from "../terminal/command-options.ts";
import { commandAt, connectionOptionsOf, pathOf, rootOf } from "./command-tree.ts";

/*
 * The code that writes a message does not know the command line. Its advice is completed here, so that a suggested
 * command reaches the same cluster, and a suggested option is accepted.
 */

/** Options that name a target. A command without any of them uses the default data directory. */
const TARGET_FLAGS = ["--data", "--bootstrap", "--cluster", "--url", "--store"];
const KUBECONFIG_FLAGS = ["--kubeconfig", "--context"];

/** Conflicts that a command checks itself, because Commander's check has another exit code or ignores the value. */
const UNDECLARED_CONFLICTS: readonly { command: string; suggested: string; given: readonly string[] }[] = [
  { command: "consume", suggested: "--partition", given: ["--group"] },
  { command: "consume", suggested: "--format value", given: ["--output", "--json"] },
  { command: "produce", suggested: "--format json", given: ["--key-separator"] },
];

/** What `applyProfile` rejects beside `--profile`. */
const PROFILE_CONFLICTS = [...TARGET_FLAGS, ...KUBECONFIG_FLAGS];

/** Their values are names, which may resemble credentials: OpenShift's contexts are `project/host:6443/user@domain`. */
const NAME_FLAGS = ["--data", "--cluster", "--context", "--profile"];

const sourceOf = (command: Command, option: Option): string | undefined =>
  command.getOptionValueSource(option.attributeName());

const isTyped = (command: Command, option: Option): boolean => sourceOf(command, option) === "cli";

/** On the command line, or by a profile. */
const isSet = (command: Command, option: Option): boolean =>
  isTyped(command, option) || sourceOf(command, option) === "config";

/** Whether Commander rejects the two options together. It has no public accessor for that. */
export function isDeclaredConflict([first, second]: readonly [Option, Option]): boolean {
  const conflictsOf = (option: Option): string[] => Reflect.get(option, "conflictsWith");
  return conflictsOf(first).includes(second.attributeName()) || conflictsOf(second).includes(first.attributeName());
}

/** The flags on the command line that must go, if the user follows `clause` and adds `suggested`. */
function flagsToOmit(command: Command, suggested: Option, clause: string): string[] {
  const name = pathOf(command).join(" ");
  const undeclared = UNDECLARED_CONFLICTS.filter(
    (one) => one.command === name && flagsIn(one.suggested)[0] === suggested.long && clause.includes(one.suggested),
  ).flatMap(({ given }) => given);
  if (PROFILE_CONFLICTS.includes(suggested.long!)) undeclared.push("--profile");
  return command.options
    .filter((option) => isTyped(command, option))
    .filter((option) => undeclared.includes(option.long!) || isDeclaredConflict([option, suggested]))
    .map(({ long }) => long!);
}

/** A clause that names both options already says how they relate. */
function conflictNotes(command: Command, message: string): string[] {
  const clauses = message.replaceAll(DATA_OR_COMMAND, "").split("; ");
  const notes = clauses.flatMap((clause) => {
    const named = flagsIn(clause);
    const suggested = named.flatMap((flag) => optionOf(command, flag) ?? []).filter((one) => !isSet(command, one));
    return suggested.flatMap((option) => {
      const omitted = flagsToOmit(command, option, clause).filter((flag) => !named.includes(flag));
      return omitted.length === 0 ? [] : `with ${option.long}, omit ${omitted.join(" and ")}`;
    });
  });
  return [...new Set(notes)];
}

function printableValue(command: Command, option: Option): string {
  const value: string = command.getOptionValue(option.attributeName());
  if (NAME_FLAGS.includes(option.long!)) return value;
  // The user may have given the credentials instead of their file.
  return option.long!.endsWith("auth-file") && !existsSync(value) ? "FILE" : withoutSecrets(value);
}

/** Quotes a command, whose arguments are `line`, with the values that `options` have in `command`. */
function quotedWith(command: Command, line: string, options: readonly Option[]): string {
  return quotedCommand(
    line,
    options.flatMap((option) => [option.long!, printableValue(command, option)]),
  );
}

/** `line` has the arguments of a suggested command. Returns it in backticks, for the cluster of `command`. */
function addressed(command: Command, line: string): string {
  const unchanged = quotedWith(command, line, []);
  const suggested = commandAt(rootOf(command), line.split(" "));
  const accepted = suggested.commands.length > 0 ? [] : connectionOptionsOf(suggested).map(({ long }) => long!);
  const written = flagsIn(optionsPartOf(line));
  if (accepted.length === 0 || written.includes("--help")) return unchanged;

  // `up` has no connection options, but its data directory selects its cluster.
  const connection = connectionOptionsOf(command);
  const own = command.options.filter((option) => connection.includes(option) || option.long === "--data");
  const set = own.filter((option) => isSet(command, option));
  if (written.includes("--cluster")) {
    // The operator names the Cluster, but another context may have a Cluster of the same name.
    const missing = set.filter(({ long }) => KUBECONFIG_FLAGS.includes(long!) && !written.includes(long!));
    return quotedWith(command, line, missing);
  }
  if (written.some((flag) => accepted.includes(flag))) return unchanged;

  const named = set.filter(({ long }) => TARGET_FLAGS.includes(long!));
  const targets = named.length > 0 ? named : set.filter(({ long }) => long === "--command-config");
  if (targets.length > 0 && !targets.some(({ long }) => accepted.includes(long!))) {
    return `${unchanged} (with ${accepted.filter((flag) => TARGET_FLAGS.includes(flag)).join(" or ")})`;
  }
  const carried = set.filter((option) => isTyped(command, option) && accepted.includes(option.long!));
  return quotedWith(command, line, carried);
}

/** The message, with advice that can be followed from the parsed `command`. */
export function withFollowableAdvice(command: Command, message: string): string {
  const completed = message.replaceAll(DATA_OR_COMMAND, (match, line: string | undefined) =>
    line === undefined ? match : addressed(command, line),
  );
  return [completed, ...conflictNotes(command, message)].join("; ");
}
