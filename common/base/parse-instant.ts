import { createRequire } from "node:module";
import type * as Polyfill from "temporal-polyfill";

/** Milliseconds since 1970 of an ISO 8601 date and time with its zone, such as 2026-11-28T12:00:00Z; otherwise null. */
export function instantMs(text: string): number | null {
  // Most processes never parse a date, so the library is loaded at the first call.
  const { Temporal } = createRequire(import.meta.url)("temporal-polyfill") as typeof Polyfill;
  try {
    return Temporal.Instant.from(text).epochMilliseconds;
  } catch {
    return null;
  }
}
