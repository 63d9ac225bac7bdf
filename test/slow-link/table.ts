import { type Result, rowNameOf } from "../harness/client-trials/evaluation.ts";

function cellOf({ gapMs, disconnections, errors, hasRecovered, lost }: Result): string {
  const figures = `${(gapMs / 1000).toFixed(1)} / ${disconnections} / ${errors}`;
  return `${figures}${hasRecovered ? "" : " STALLED"}${lost === 0 ? "" : ` LOST ${lost}`}`;
}

/** One column for each system. A cell lists repeated trials in their order. */
export function tableOf(results: readonly Result[]): string {
  const systems = [...new Set(results.map(({ system }) => system))];
  const header = ["fault, client, workload", ...systems];
  const rows = [header];
  for (const [name, trials] of Map.groupBy(results, rowNameOf)) {
    const bySystem = Object.groupBy(trials, ({ system }) => system);
    rows.push([name, ...systems.map((system) => bySystem[system]?.map(cellOf).join("; ") ?? "-")]);
  }
  const widths = header.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)).join("   "));
  return ["longest gap in seconds / disconnections / errors", ...lines.map((line) => line.trimEnd())].join("\n");
}
