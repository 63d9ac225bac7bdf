/* Durations and sizes in settings and quotas, which Kafka takes only as plain numbers. */
import { decidesRetention } from "#contract/record-deletion-risk.ts";
import { bytesText, durationText } from "./format.ts";

const LONG_MAX = "9223372036854775807";
/** From the largest, each with its usual name first. There is no `m`, which people also write for months. */
const DURATION_UNITS: readonly (readonly [unitMs: number, ...names: string[]])[] = [
  [604_800_000, "w", "week", "weeks"],
  [86_400_000, "d", "day", "days"],
  [3_600_000, "h", "hour", "hours"],
  [60_000, "min", "minute", "minutes"],
  [1000, "s", "sec", "second", "seconds"],
  [1, "ms"],
];
const BYTES_PER_UNIT: Readonly<Record<string, number>> = {
  b: 1,
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  tb: 1e12,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
  tib: 2 ** 40,
};

type Quantity = "duration" | "size";

export function quantityOf(key: string): Quantity | null {
  if (key.endsWith(".ms")) return "duration";
  return /(\.bytes|_byte_rate)$/.test(key) ? "size" : null;
}

const quantityText = (quantity: Quantity, amount: number): string =>
  quantity === "duration" ? durationText(amount) : bytesText(amount);

const isRetention = (key: string): boolean => /^(log\.)?retention\.(ms|minutes|hours|bytes)$/.test(key);

/** "7 d" or "1.07 GB"; null if the value needs no explanation. */
export function readableValue(key: string, value: string): string | null {
  if (value === LONG_MAX || (value === "-1" && isRetention(key))) return "unlimited";
  const quantity = quantityOf(key);
  if (quantity === null || !/^[1-9]\d{3,}$/.test(value)) return null;
  return quantityText(quantity, Number(value));
}

/** What a form makes of the text in a field. */
export interface EnteredValue {
  /** For Kafka: "7d" becomes "604800000". Text that is not a duration or size is only trimmed, and brokers judge it. */
  readonly value: string;
  /** The duration or size that was understood, such as "7 d". */
  readonly meaning?: string;
  /** Why the value must not be sent, and what to write instead. */
  readonly problem?: string;
}

const UNIT_ADVICE: Readonly<Record<Quantity, string>> = {
  duration: "Write a number with the unit ms, s, min, h, d or w, such as 7d",
  size: "Write a number with the unit B, kB, MB, GB, TB, KiB, MiB, GiB or TiB, such as 10 MB",
};

function factorOf(quantity: Quantity, unit: string): number | undefined {
  const name = unit.toLowerCase();
  if (quantity === "duration") return DURATION_UNITS.find(([, ...names]) => names.includes(name))?.[0];
  // Mb is the symbol of megabits.
  return /^[KMGT]i?b$/.test(unit) || !Object.hasOwn(BYTES_PER_UNIT, name) ? undefined : BYTES_PER_UNIT[name];
}

/** A smaller number without a unit was probably meant as days, seconds or megabytes. */
function unitlessMin(key: string): number {
  if (decidesRetention(key)) return 1_000_000;
  return quantityOf(key) === "duration" ? 1000 : 0;
}

function unitProblem(quantity: Quantity, text: string): string {
  if (quantity === "duration" && /^[\d.]+ *m$/i.test(text)) {
    return `"${text}" could mean minutes or months. Write min for minutes, or d for days`;
  }
  return `"${text}" ${/^[\d.]+$/.test(text) ? "has no unit" : `is not a ${quantity}`}. ${UNIT_ADVICE[quantity]}`;
}

/**
 * Reads a value of `key`. A number without a unit has the unit in the key's name, unless it is implausibly small.
 * @param needsUnit  The form does not show the key, so every amount needs a unit.
 */
export function enteredValue(key: string, input: string, { needsUnit = false } = {}): EnteredValue {
  const [quantity, text] = [quantityOf(key), input.trim()];
  if (quantity === null || text === "") return { value: text };
  if (readableValue(key, text) === "unlimited") return { value: text, meaning: "unlimited" };
  // Negative values have a special meaning for each key.
  if (/^-\d+$/.test(text) && !needsUnit) return { value: text };
  const [, digits, unit] = /^(\d+(?:\.\d+)?) *([a-z]*)$/i.exec(text) ?? [];
  if (unit === "" && !needsUnit && Number(text) >= unitlessMin(key)) {
    return { value: text, meaning: quantityText(quantity, Number(text)) };
  }
  const factor = unit === undefined ? undefined : factorOf(quantity, unit);
  if (factor === undefined) return { value: text, problem: unitProblem(quantity, text) };
  const amount = Math.round(Number(digits) * factor);
  if (!Number.isSafeInteger(amount)) return { value: text, problem: `"${text}" is too large` };
  return { value: String(amount), meaning: quantityText(quantity, amount) };
}

/** A stored value as text that `enteredValue` reads back exactly. It has a unit where an edit may need one. */
export function editableText(key: string, value: string): string {
  const quantity = quantityOf(key);
  if (quantity === null || !/^\d{1,15}$/.test(value)) return value;
  if (quantity === "size") return enteredValue(key, value).problem === undefined ? value : `${value} B`;
  const [unitMs, name] = DURATION_UNITS.slice(1).find(([ms]) => value !== "0" && Number(value) % ms === 0) ?? [1, "ms"];
  return `${Number(value) / unitMs}${name}`;
}
