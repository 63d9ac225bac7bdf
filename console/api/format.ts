/* Numbers, durations and names as text. */
import { printable } from "#base/printable.ts";

const grouping = new Intl.NumberFormat("en-US");

/** "1,234,567". */
export const exact = (value: number): string => grouping.format(value);

/** "1 partition", "1,200 partitions". */
export const counted = (count: number, singular: string, plural = `${singular}s`): string =>
  `${exact(count)} ${count === 1 ? singular : plural}`;

/** Three significant digits, and the unit that goes with them. */
function scaled(value: number, units: readonly string[]): readonly [digits: string, unit: string] {
  let [rest, unit] = [value, 0];
  // 999.5 would be rounded to 1000.
  while (Math.abs(rest) >= 999.5 && unit < units.length - 1) [rest, unit] = [rest / 1000, unit + 1];
  const digits = Math.abs(rest) < 1 ? rest.toFixed(2) : rest.toPrecision(3);
  return [unit === 0 ? String(Number(digits)) : digits, units[unit]!];
}

export const countParts = (value: number): readonly [string, string] => scaled(value, ["", "k", "M", "G", "T", "P"]);
export const bytesParts = (bytes: number): readonly [string, string] =>
  scaled(Math.round(bytes), ["B", "kB", "MB", "GB", "TB", "PB"]);

/** "812", "12.4 k". */
export const countText = (value: number): string => countParts(value).join(" ").trim();
/** "812 B", "1.20 MB". */
export const bytesText = (bytes: number): string => bytesParts(bytes).join(" ");

const DURATION_UNITS = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
] as const;

/** At most two units: "250 ms", "8 s", "2 min 5 s", "7 d". A negative duration, from clock skew, counts as 0. */
export function durationText(durationMs: number): string {
  const index = DURATION_UNITS.findIndex(([, unitMs]) => durationMs >= unitMs);
  const [first, second] = [DURATION_UNITS[index], DURATION_UNITS[index + 1]];
  if (first === undefined) return `${Math.max(0, Math.floor(durationMs))} ms`;
  const text = `${exact(Math.floor(durationMs / first[1]))} ${first[0]}`;
  const rest = second === undefined ? 0 : Math.floor((durationMs % first[1]) / second[1]);
  return rest === 0 ? text : `${text} ${rest} ${second?.[0]}`;
}

/** A message of the server as the start of a sentence. */
export const capitalized = (text: string): string =>
  /^[a-z]+[ ,:]/.test(text) ? text[0]!.toUpperCase() + text.slice(1) : text;

/** A name that a user chose. Invisible characters are escaped, and quotes show spaces at its ends. */
export function nameText(name: string): string {
  const text = printable(name).replace(/\p{Cf}/gu, (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`);
  return text === "" || text !== text.trim() ? `"${text}"` : text;
}
