import type { Command } from "commander";
import { flagsIn, optionOf, subcommandOf } from "./terminal/command-options.ts";

/*
 * Kafka's tools name the action and its subject with options: `kafka-topics.sh --describe --topic orders`. Arguments in
 * that form are rewritten to the form of this command before they are parsed. A command's own options always win.
 */

/** Other names of options. Those with a value keep it. */
const OPTIONS: Readonly<Record<string, readonly string[]>> = {
  "--broker-list": ["--bootstrap"],
  "--consumer.config": ["--command-config"],
  "--producer.config": ["--command-config"],
  "--max-messages": ["--max"],
  "--compression-codec": ["--compression"],
  "--request-required-acks": ["--acks"],
  "--to-earliest": ["--to", "beginning"],
  "--to-latest": ["--to", "end"],
  "--to-offset": ["--to"],
};

/** Options whose value is an argument here, by the name of that argument. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  "--topic": "topic",
  "--group": "group",
  "--transactional-id": "id",
  "--allow-principal": "user",
  "--deny-principal": "user",
  "--operation": "operation",
};

const ENTITY_HINTS = [
  "use --topic, --broker or --group; `tidemark users` and `tidemark quotas` have the other entities",
  "use --user, --client-id or --ip",
];

/**
 * Options of Kafka's tools that have no direct counterpart, and what to use instead. A command prints the first hint
 * whose options it accepts.
 */
export const HINTS: Readonly<Record<string, readonly string[]>> = {
  "--zookeeper": ["specify the brokers with --bootstrap-server"],
  "--entity-type": ENTITY_HINTS,
  "--entity-name": ENTITY_HINTS,
  "--add-config": ["use `tidemark configs set KEY=VALUE`"],
  "--delete-config": ["use `tidemark configs unset KEY`"],
  "--reset-offsets": ["use `tidemark groups reset`, which commits at once, or `tidemark groups reset --dry-run`"],
  "--execute": ["commands take effect at once; omit it"],
  "--property": ["use --format, --key-separator or --header", "use --format"],
  "--isolation-level": ["the default is read_committed; --uncommitted reads everything"],
  "--resource-pattern-type": ["the default is literal; use --prefix for prefixed"],
  "--allow-host": ["use --host"],
  "--deny-host": ["use --host"],
};

/** The subcommand that `words` name first, or with an option such as `--list` anywhere; and the other words. */
function actionIn(group: Command, words: readonly string[]): { action: Command; rest: string[] } | null {
  const isOptionFirst = words[0]?.startsWith("--") === true;
  for (const [at, word] of (isOptionFirst ? words : words.slice(0, 1)).entries()) {
    if (word.startsWith("--") !== isOptionFirst) continue;
    const action = subcommandOf(group, word.replace(/^--/, ""));
    if (action !== undefined) return { action, rest: words.toSpliced(at, 1) };
  }
  return null;
}

/** The words after the name of `command`, in its own spelling. */
function translated(command: Command, words: readonly string[]): string[] {
  const left = [...words];
  const kept: string[] = [];
  const given: { readonly index: number; readonly value: string }[] = [];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (word === "--") {
      kept.push(word, ...left.splice(0));
      break;
    }
    const [, flag = word, inline] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
    const own = optionOf(command, flag);
    const other = flag.startsWith("--") ? OPTIONS[flag] : undefined;
    const index = command.registeredArguments.findIndex((one) => one.name() === ARGUMENTS[flag]);
    if (own !== undefined) {
      kept.push(word, ...(own.required && inline === undefined ? left.splice(0, 1) : []));
    } else if (other !== undefined && optionOf(command, other[0]!) !== undefined) {
      left.unshift(...other, ...(inline === undefined ? [] : [inline]));
    } else if (index >= 0) {
      const value = inline ?? left.shift() ?? command.error(`option '${flag}' argument missing`);
      if (given.some((one) => one.index === index)) command.error(`specify one ${ARGUMENTS[flag]} at a time`);
      given.push({ index, value });
      if (flag === "--deny-principal") kept.push("--deny");
    } else {
      kept.push(word);
      rejectWithHint(command, flag);
    }
  }
  const values = given.sort((a, b) => a.index - b.index).map(({ value }) => value);
  // A later argument alone goes behind those that were written as arguments.
  return given[0]?.index === 0 ? [...values, ...kept] : [...kept, ...values];
}

function rejectWithHint(command: Command, flag: string): void {
  if (!Object.hasOwn(HINTS, flag)) return;
  const isAccepted = (own: string): boolean => [command, ...command.commands].some((one) => optionOf(one, own));
  const hint = HINTS[flag]!.find((text) => flagsIn(text.replaceAll(/`.*?`/g, "")).every(isAccepted));
  if (hint !== undefined) command.error(`unknown option '${flag}': ${hint}`);
}

/**
 * The arguments of `tidemark`, with the spellings of Kafka's tools replaced.
 * @throws CommanderError, after printing it, for an option of Kafka's that works differently here.
 */
export function withOwnSpellings(root: Command, [name = "", ...words]: readonly string[]): string[] {
  const command = subcommandOf(root, name);
  if (command === undefined) return name === "" && words.length === 0 ? [] : [name, ...words];
  if (command.commands.length === 0) return [name, ...translated(command, words)];
  const found = actionIn(command, words);
  if (found !== null) return [name, found.action.name(), ...translated(found.action, found.rest)];
  for (const word of words) rejectWithHint(command, word);
  return [name, ...words];
}
