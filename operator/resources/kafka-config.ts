import Type from "typebox";
import type { ConfigKey } from "#contract/config-key.ts";
import { isTuningKey } from "#contract/ignored-keys.ts";
import { type Rule, rules } from "./cel.ts";
import type { KnownKey, Structural } from "./schema.ts";

type Config = Readonly<Record<string, string>>;

/** Kafka's longest name of anything. */
export const CONFIG_KEY_LENGTH_MAX = 249;
const VALUE_LENGTH_MAX = 1024;
export const CONFIG_KEYS_MAX = 128;

/** How keys whose values are whole numbers, or true and false, end: `test/crds/` holds it against the table of keys. */
export const NUMERIC_KEY_PATTERN =
  "[.](ms|minutes|hours|bytes|messages|replicas|factor|isr|partitions|connections|rate|size|slots|level|limit|locks|" +
  "sessions)$";
/** What `int()` takes for certain. */
const SMALL_NUMBER_PATTERN = "^[+]?[0-9]{1,18}$";
const NUMBER_PATTERN = "^[+-]?[0-9]{1,19}$";
export const BOOLEAN_KEY_PATTERN = "[.]enable$";
const BOOLEAN_PATTERN = "^([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])$";

/** Every value under a key that ends so must look so. */
function typed(options: { keys: string; values: string; message: string }): Rule {
  const [keys, values] = [new RegExp(options.keys), new RegExp(options.values)];
  return {
    rule: null,
    message: options.message,
    holds: (config: Config) =>
      Object.entries(config).every(([key, value]) => !keys.test(key) || values.test(value) || isTuningKey(key)),
  };
}

/** Kafka's configuration keys and their values: text, or what is written without quotes, which counts as its text. */
export const configSchema = (description: string, keys: ReadonlyMap<string, ConfigKey>) =>
  Type.Record(Type.String(), Type.String({ maxLength: VALUE_LENGTH_MAX }), {
    description: `${description} Numbers, true and false need no quotes.`,
    "x-tidemark-config-keys": [...keys.values()].map(({ name, type }): KnownKey => ({ name, type })),
    maxProperties: CONFIG_KEYS_MAX,
    ...rules(
      {
        rule: null,
        message: `must have keys of 1 to ${CONFIG_KEY_LENGTH_MAX} characters`,
        holds: (config: Config) =>
          Object.keys(config).every((key) => key.length > 0 && key.length <= CONFIG_KEY_LENGTH_MAX),
      },
      typed({
        keys: NUMERIC_KEY_PATTERN,
        values: NUMBER_PATTERN,
        message:
          "must have integers without a unit for keys that end in ms, minutes, hours, bytes, messages, replicas, " +
          "factor, isr, partitions, connections, rate, size, slots, level, limit, locks or sessions, as in " +
          "retention.ms: '86400000'",
      }),
      typed({
        keys: BOOLEAN_KEY_PATTERN,
        values: BOOLEAN_PATTERN,
        message: "must have 'true' or 'false' for keys that end in enable",
      }),
    ),
  });

const TRUTH_VALUES = [true, false, ...["true", "false", "True", "False", "TRUE", "FALSE"]];

function fieldOf({ type }: KnownKey): Structural | null {
  if (type === "int" || type === "long")
    return { "x-kubernetes-int-or-string": true, maxLength: 20, pattern: NUMBER_PATTERN };
  if (type === "boolean") return { "x-kubernetes-preserve-unknown-fields": true, enum: TRUTH_VALUES };
  return null;
}

/**
 * Fields of a configuration in a definition. No type of Kubernetes is text, number and truth value in one, and CEL sees
 * nothing that has no type: whole numbers and truth values are known by their keys, all else is kept as it is written.
 */
export const configFields = (keys: readonly KnownKey[]): Structural => ({
  "x-kubernetes-preserve-unknown-fields": true,
  properties: Object.fromEntries(
    keys.flatMap((key) => {
      const field = fieldOf(key);
      return field === null ? [] : [[key.name, field]];
    }),
  ),
});

/** A configuration as Kafka has it. The API server hands out what was written: 5, true and "5" alike. */
export const configTexts = (config: Readonly<Record<string, unknown>> | undefined): Record<string, string> =>
  Object.fromEntries(
    Object.entries(config ?? {}).map(([key, value]) => [
      key,
      typeof value === "string" ? value : JSON.stringify(value),
    ]),
  );

/**
 * CEL that reads `config[key]`, a known whole number, or `otherwise` where it is absent or no number: `int()` of
 * anything else would fail the rule as a whole, and with it every later change of the object.
 */
export function numberIn(config: string, key: string, otherwise: string): string {
  const field = `${config}.${key.replaceAll(".", "__dot__")}`;
  return (
    `(has(${config}) && has(${field}) && string(${field}).matches('${SMALL_NUMBER_PATTERN}') ` +
    `? int(string(${field})) : ${otherwise})`
  );
}

/** The same in TypeScript; null where CEL takes `otherwise`. */
export function numberOf(config: Config | undefined, key: string): number | null {
  const text = config?.[key];
  return text !== undefined && new RegExp(SMALL_NUMBER_PATTERN).test(text) ? Number(text) : null;
}
