import { durationOf } from "./durations.ts";

const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?)(Z|[+-]\d\d(?::?\d\d)?)?)?$/i;

/**
 * Reads an ISO 8601 time, also as logs have it: a space for the T, a comma for the point, +0200. Without a zone it is
 * UTC, as for Kafka's own tools. Null when it is none.
 */
function timeOf(text: string): number | null {
  const [, day, time = "00:00", zone = "Z"] = TIME.exec(text) ?? [];
  if (day === undefined) return null;
  const offset = zone
    .toUpperCase()
    .replace(/^([+-]\d\d):?(\d\d)?$/, (_, hours, minutes = "00") => `${hours}:${minutes}`);
  const timestampMs = Date.parse(`${day}T${time.replace(",", ".")}${offset}`);
  // 30 February would be 2 March.
  const isDay = new Date(`${day}T00:00Z`).toJSON()?.startsWith(day) === true;
  return Number.isNaN(timestampMs) || !isDay ? null : timestampMs;
}

/** The same, or milliseconds since 1970, or how long ago, as -90s, -15m, -1h, -2d. Null when it is none of them. */
export function momentOf(text: string, nowMs: number): number | null {
  const agoMs = text.startsWith("-") ? durationOf(text.slice(1)) : null;
  if (agoMs !== null) return nowMs - agoMs;
  return /^[0-9]{1,15}$/.test(text) ? Number(text) : timeOf(text);
}
