import { TidemarkError } from "#base/errors.ts";

/** Whether an option has no value, one value, or a value at each of several occurrences. */
export type OptionKind = "flag" | "value" | "list";

/** The values of the options that were given, by their full names. A flag has no values. */
export type Options = ReadonlyMap<string, readonly string[]>;

interface Grammar {
  readonly accepted: Readonly<Record<string, OptionKind>>;
  /** The `tidemark` command that replaces an option that is not accepted. */
  advice(option: string): string;
}

export function reject(problem: string): never {
  throw new TidemarkError("BAD_INPUT", problem);
}

/**
 * Parses options as Kafka's tools do: with one or two dashes, with `=` or a space, and abbreviated to a unique prefix.
 * @throws TidemarkError BAD_INPUT
 */
export function parseOptions(args: readonly string[], grammar: Grammar): Options {
  const names = Object.keys(grammar.accepted);
  const options = new Map<string, string[]>();
  const left = [...args];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    const [, given, inline] = /^--?([^=-][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (given === undefined) reject(`unexpected argument "${word}"; the options are --${names.join(", --")}`);
    const [name, ...others] = names.includes(given) ? [given] : names.filter((one) => one.startsWith(given));
    if (name === undefined) reject(`--${given} is not supported; use \`${grammar.advice(given)}\``);
    if (others.length > 0) reject(`--${given} is ambiguous; use --${[name, ...others].join(" or --")}`);
    const kind = grammar.accepted[name];
    if (kind === "flag" && inline !== undefined) reject(`--${name} must not have a value`);
    if (kind === "value" && options.has(name)) reject(`--${name} must be given only once`);
    const values = kind === "flag" ? [] : [inline ?? left.shift() ?? reject(`--${name} requires a value`)];
    options.set(name, [...(options.get(name) ?? []), ...values]);
  }
  return options;
}

export const valueOf = (options: Options, name: string): string | undefined => options.get(name)?.[0];

export function positiveInteger(text: string, { name, max }: { name: string; max: number }): number {
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= max) return Number(text);
  return reject(`${name} must be an integer from 1 to ${max}`);
}
