const TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:[.,]\d{1,9})?)?)(Z|[+-]\d\d(?::?\d\d)?)?)?$/i;
const AGO = /^-(\d{1,9})(ms|s|m|h|d)$/;
const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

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
  const [, amount, unit = ""] = AGO.exec(text) ?? [];
  if (amount !== undefined) return nowMs - Number(amount) * (UNITS_MS[unit] ?? 0);
  return /^[0-9]{1,15}$/.test(text) ? Number(text) : timeOf(text);
}
