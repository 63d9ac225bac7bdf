export const CONDITION_ADVICE = "write a condition as in `value.total > 0`";
const TIME_ADVICE = 'write a time as in `timestamp > timestamp("2026-11-28T12:00:00Z")`';
const DURATION_ADVICE =
  'write a duration in h, m, s or ms, as in `timestamp - timestamp("2026-11-28T12:00:00Z") < duration("24h")`';
const LIST_ADVICE = 'test a list as in `"a" in value.tags`';
const INTEGER_ADVICE = "to drop a fraction, convert numbers as in `int(value.total / 10) % 2 == 0`";
const DOUBLE_ADVICE = "convert numbers as in `double(value.total) * 1.5 > 100`";

const NO_OVERLOAD = /^found no matching overload for '?(.+?)'? applied to '(.*)'$/;
const TYPE_MISMATCH = /^type mismatch: (?:expected bool, got|(iterable) vs) (.+)$/;
const NUMBERS = ["int", "uint", "double"];
const TYPE_NAMES: Readonly<Record<string, string>> = {
  "google.protobuf.Timestamp": "timestamp",
  "google.protobuf.Duration": "duration",
  null_type: "null",
};

/** The names of the types in a signature such as `map(dyn, dyn).(string)`. */
function typesIn(signature: string): string[] {
  const names = signature.replaceAll(/\b(list|map)\([^()]*\)/g, "$1").match(/\w+(\.\w+)*/g) ?? [];
  return names.map((name) => TYPE_NAMES[name] ?? name);
}

function adviceFor(operator: string, types: readonly string[]): string {
  const has = (type: string): boolean => types.includes(type);
  const isFunction = operator.endsWith("()");
  if (has("null")) return "exclude null first, as in `value.total != null && value.total > 100`";
  if (operator === "!" || operator === "?:") return CONDITION_ADVICE;
  if (has("timestamp")) return operator === "+" || operator === "-" ? DURATION_ADVICE : TIME_ADVICE;
  if (has("duration")) return DURATION_ADVICE;
  if (has("map")) return 'select a field of a JSON object, as in `value.name.contains("a")`';
  if (has("list")) return LIST_ADVICE;
  if (has("bytes")) return 'write bytes as in `key == b"\\xff"`';
  if (operator === "in") return 'search a string as in `value.name.contains("a")`';
  if (operator === "timestamp()" && has("double"))
    return "drop the fraction, as in `timestamp(int(value.total)) < timestamp`";
  if (isFunction) return 'convert the operands, as in `string(value.id).startsWith("4")`';
  if (has("bool")) return CONDITION_ADVICE;
  if (types.every((type) => NUMBERS.includes(type))) return operator === "%" ? INTEGER_ADVICE : DOUBLE_ADVICE;
  return "write numbers without quotes, and convert a string as in `double(key) > 100`";
}

/** Rewrites the library's type errors, which name its internals, and adds an example. Other errors are unchanged. */
export function explainedError(message: string): string {
  const [, name, signature = ""] = NO_OVERLOAD.exec(message) ?? [];
  if (name !== undefined) {
    const operator = /^[a-z]/i.test(name) ? `${name}()` : name.replaceAll(/[_@]/g, "");
    const types = typesIn(signature);
    return `cannot apply ${operator} to ${types.join(" and ") || "no arguments"}; ${adviceFor(operator, types)}`;
  }
  const [, iterable, actual] = TYPE_MISMATCH.exec(message) ?? [];
  if (actual !== undefined) {
    const [type] = typesIn(actual);
    if (iterable !== undefined) return `cannot iterate over ${type}; ${LIST_ADVICE}`;
    return `cannot apply && or || to ${type}; ${CONDITION_ADVICE}`;
  }
  if (message.startsWith("Failed to parse timestamp")) return `a timestamp is not valid; ${TIME_ADVICE}`;
  if (message.startsWith("Failed to parse duration")) return `a duration is not valid; ${DURATION_ADVICE}`;
  return message;
}
