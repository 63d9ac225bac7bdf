import type { Summary } from "../../test/harness/measurement/statistics.ts";
import type { WarmUp } from "../measurement/warm-up.ts";

/** What the rows of the table are about, in its order. */
const groups = [
  "Produce",
  "Latency",
  "Single records and reads",
  "Compaction",
  "Failover, startup and memory",
  "Control plane",
  "Many partitions",
  "Many connections",
  "Requests at the limits",
] as const;

/** One figure of both systems. */
export interface Row {
  readonly group: (typeof groups)[number];
  readonly figure: string;
  readonly unit: string;
  readonly better: "more" | "less";
  readonly tidemark: Summary | undefined;
  readonly kafka: Summary | undefined;
}

export const digits = (value: number): string =>
  value >= 100 ? Math.round(value).toLocaleString("en-US") : value.toPrecision(value < 1 ? 2 : 3);

export function cell(summary: Summary | undefined, unit: string): string {
  if (summary === undefined) return "–";
  const spread = summary.runs > 1 ? ` (${digits(summary.least)} … ${digits(summary.greatest)})` : "";
  return `${digits(summary.median)} ${unit}${spread}`;
}

/** Tidemark's median over Kafka's; undefined when one of them is missing or zero. */
export function ratioOf(row: Row): number | undefined {
  if (row.tidemark === undefined || row.kafka === undefined || row.kafka.median === 0) return undefined;
  return row.tidemark.median / row.kafka.median;
}

export function markdownOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [lineOf(head), `|${"---|".repeat(head.length)}`, ...rows.map(lineOf)].join("\n");
}

function cellsOf(row: Row): string[] {
  const [{ figure, tidemark, kafka, unit }, ratio] = [row, ratioOf(row)];
  return [figure, cell(tidemark, unit), cell(kafka, unit), ratio === undefined ? "–" : `${digits(ratio)} ×`];
}

/** The rows as a Markdown table, each group under its name. */
export function tableOf(rows: readonly Row[]): string {
  const lines = groups.flatMap((group) => {
    const members = rows.filter((row) => row.group === group);
    return members.length === 0 ? [] : [[`**${group}**`, "", "", ""], ...members.map(cellsOf)];
  });
  return markdownOf(["figure", "Tidemark", "Apache Kafka", "Tidemark ÷ Kafka"], lines);
}

/** How long each system was warmed up on each workload, as a Markdown table. */
export function warmUpTableOf(warmUps: readonly WarmUp[]): string {
  const described = ({ seconds, rounds, isSettled }: WarmUp): string =>
    `${seconds} s, ${rounds.length} rounds${isSettled ? "" : ", **not settled**"}`;
  const systems = ["Tidemark", "Apache Kafka"];
  const rows = [...Map.groupBy(warmUps, ({ workload }) => workload)].map(([workload, all]) => {
    const of = (name: string): string[] => all.filter(({ system }) => system === name).map(described);
    return [workload, ...systems.map((name) => of(name).join("; ") || "–")];
  });
  return markdownOf(["warm-up", ...systems], rows);
}
