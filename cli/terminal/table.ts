import { printable, printableLines } from "#base/printable.ts";

/** A longer cell does not widen its column: one group id of 32 kB would be repeated as spaces in every row. */
const WIDTH_MAX = 256;

/** Columns as wide as their widest cell; the first row is the heads. Control characters are escaped. */
export function table(rows: readonly (readonly string[])[]): string[] {
  const shown = rows.map((row) => row.map(printable));
  const widths: number[] = [];
  for (const row of shown) {
    for (const [column, { length }] of row.entries()) {
      if (length <= WIDTH_MAX) widths[column] = Math.max(widths[column] ?? 0, length);
    }
  }
  return shown.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join("  ")
      .trimEnd(),
  );
}

/** Indented JSON. `JSON.stringify` alone leaves DEL, the C1 controls and bidirectional overrides as they are. */
export const jsonText = (value: unknown): string => printableLines(JSON.stringify(value, null, 2));

/** Brokers in one cell. */
export const idCell = (ids: readonly number[]): string => (ids.length === 0 ? "-" : ids.join(","));

export const outputs = ["table", "json"] as const;
export type Output = (typeof outputs)[number];

/** Prints what was found: as a table for people, or whole for programs. */
export function print(
  output: Output,
  found: { readonly json: unknown; readonly rows: readonly (readonly string[])[] },
) {
  const text = output === "json" ? jsonText(found.json) : table(found.rows).join("\n");
  process.stdout.write(`${text}\n`);
}

/** Prints one line for people. Control characters are escaped. */
export function printLine(text: string): void {
  process.stdout.write(`${printable(text)}\n`);
}
