const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** @param text  an integer with a unit, such as 90m, that a schema has validated. */
export const millisecondsOf = (text: string): number => Number.parseInt(text) * UNIT_MS[text.replace(/^\d+/, "")]!;
