/** Milliseconds since 1970 of an ISO 8601 date and time with its zone, such as 2026-11-28T12:00:00Z; otherwise null. */
export function instantMs(text: string): number | null {
  const { Instant } = Temporal;
  try {
    return Instant.from(text).epochMilliseconds;
  } catch {
    return null;
  }
}
