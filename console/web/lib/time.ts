/* Times in the zone that the user has chosen. A component that uses them is rendered again when the zone changes. */
import { type ReadonlySignal, signal } from "@preact/signals";
import { usesUtc } from "./preferences.ts";

let ticker: ReturnType<typeof setInterval> | undefined;
const tick = signal(Date.now(), {
  watched: () => {
    ticker = setInterval(() => (tick.value = Date.now()), 1000);
  },
  unwatched: () => clearInterval(ticker),
});

/** Changes every second. Read it only in small components. */
export const clockTick: ReadonlySignal<number> = tick;

const offsetMinutes = (atMs: number): number => (usesUtc.value ? 0 : -new Date(atMs).getTimezoneOffset());

function offsetName(offset: number): string {
  if (!offset) return "UTC";
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.round(Math.abs(offset) % 60)];
  return `UTC${offset > 0 ? "+" : "−"}${hours}${minutes === 0 ? "" : `:${String(minutes).padStart(2, "0")}`}`;
}

/** "UTC", "UTC+2", "UTC−3:30". Daylight-saving time makes the offset depend on the date. */
export const zoneName = (atMs: number): string => offsetName(offsetMinutes(atMs));

/** The zone for a heading above these times; null if their offsets differ, so that each has to name its own. */
export function sharedZone(timesMs: readonly number[]): string | null {
  const [offset = offsetMinutes(Date.now()), other] = new Set(timesMs.map(offsetMinutes));
  return other === undefined ? offsetName(offset) : null;
}

/** "2026-03-01 14:05:09", without the zone. A timestamp that is no date is shown as its number. */
export function timeText(atMs: number, { hasMs = false, hasDate = true } = {}): string {
  const shifted = new Date(atMs + offsetMinutes(atMs) * 60_000);
  if (Number.isNaN(shifted.getTime())) return String(atMs);
  const [date, time = ""] = shifted.toISOString().split("T");
  return `${hasDate ? `${date} ` : ""}${time.slice(0, hasMs ? 12 : 8)}`;
}

/** The value for an `<input type="datetime-local" step="1">`. */
export const timeInputValue = (atMs: number): string => timeText(atMs).replace(" ", "T");

/** The time in an `<input type="datetime-local">`; null if it is incomplete. */
export function timeOfInput(value: string): number | null {
  const atMs = Date.parse(usesUtc.value ? `${value}Z` : value);
  return value === "" || Number.isNaN(atMs) ? null : atMs;
}

/** The zone in which `timeOfInput` reads a value. In the hour that a clock change skips, it is the earlier zone. */
export function zoneOfInput(value: string): string {
  const atMs = timeOfInput(value);
  return atMs === null ? zoneName(Date.now()) : offsetName((Date.parse(`${value}Z`) - atMs) / 60_000);
}
