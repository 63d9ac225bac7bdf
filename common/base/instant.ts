/** Date, time and distance from UTC as ISO 8601 has them, with or without dashes and colons; then notes of RFC 9557. */
const form = new RegExp(
  [
    String.raw`^(\d{4}|[+-]\d{6})(-?)(\d\d)\2(\d\d)`,
    String.raw`[Tt ](\d\d)(?:(:?)(\d\d)(?:\6(\d\d)(?:[.,](\d{1,9}))?)?)?`,
    String.raw`([Zz]|[+-]\d\d(?::?\d\d(?::?\d\d(?:[.,]\d{1,9})?)?)?)`,
    String.raw`(?:\[!?[\w/+:.=~-]+\])*$`,
  ].join(""),
);

const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000];
const daysBefore = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365];
/** Days from the first of January of year 0 to that of 1970. */
const DAYS_TO_1970 = 719_528;

const isLeap = (year: number): boolean => year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);

/** Null when the month has no such day. */
function daysSince1970(year: number, month: number, day: number): number | null {
  const [before, after] = [daysBefore[month - 1], daysBefore[month]];
  if (before === undefined || after === undefined) return null;
  const leapDay = isLeap(year) ? 1 : 0;
  if (day < 1 || day > after - before + (month === 2 ? leapDay : 0)) return null;
  const last = year - 1;
  const leapYears = Math.floor(last / 4) - Math.floor(last / 100) + Math.floor(last / 400) + 1;
  return year * 365 + leapYears + before + (month > 2 ? leapDay : 0) + day - 1 - DAYS_TO_1970;
}

/** How far local time is ahead of UTC; null for what is no time of day. */
function offsetMs(text: string): number | null {
  if (/^z$/i.test(text)) return 0;
  const [hours = 0, minutes = 0, seconds = 0] = (text.slice(1).match(/\d\d/g) ?? []).map(Number);
  if (hours > 23 || minutes > 59 || seconds > 59) return null;
  return (text.startsWith("-") ? -1 : 1) * (hours * HOUR_MS + minutes * MINUTE_MS + seconds * 1000);
}

/**
 * Milliseconds since 1970 of a date and time with its zone, as 2026-11-28T12:00:00Z; null when it is none.
 * What Temporal.Instant reads, on every Node.
 */
export function instantMs(text: string): number | null {
  const found = form.exec(text);
  if (found === null || text.startsWith("-000000")) return null;
  const numberIn = (group: number): number => Number(found[group] ?? 0);
  const [hour, minute, second] = [numberIn(5), numberIn(7), numberIn(8)];
  const days = daysSince1970(numberIn(1), numberIn(3), numberIn(4));
  const aheadMs = offsetMs(found[10] ?? "");
  // A leap second is the one before it.
  if (days === null || aheadMs === null || hour > 23 || minute > 59 || second > 60) return null;
  const milliseconds = Number((found[9] ?? "").padEnd(3, "0").slice(0, 3));
  return days * DAY_MS + hour * HOUR_MS + minute * MINUTE_MS + Math.min(second, 59) * 1000 + milliseconds - aheadMs;
}

/** In UTC and with milliseconds, so that `instantMs` reads the same time back. */
// oxlint-disable-next-line no-restricted-globals -- This formats a given time, and reads no clock.
export const instantText = (timeMs: number): string => new Date(timeMs).toISOString();
