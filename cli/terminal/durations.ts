const DURATION = /^(\d{1,9})(ms|s|m|h|d)$/;
const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Reads a duration such as 500ms, 5s, 15m, 1h or 7d, in milliseconds. Null if the text is not one. */
export function durationOf(text: string): number | null {
  const [, amount, unit = ""] = DURATION.exec(text) ?? [];
  return amount === undefined ? null : Number(amount) * (UNITS_MS[unit] ?? 0);
}

/** The inverse of `durationOf`, in the largest unit that is exact. */
export function durationText(durationMs: number): string {
  const [unit, unitMs] = Object.entries(UNITS_MS).findLast(([, ms]) => durationMs % ms === 0) ?? ["ms", 1];
  return `${durationMs / unitMs}${unit}`;
}
