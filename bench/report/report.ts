import type { Summary } from "../measurement/statistics.ts";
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

/** The figure's name, both systems' values, and their ratio. */
export function cellsOf(row: Row): string[] {
  const ratio = ratioOf(row);
  return [
    row.figure,
    cell(row.tidemark, row.unit),
    cell(row.kafka, row.unit),
    ratio === undefined ? "–" : `${digits(ratio)} ×`,
  ];
}

const lineOf = (row: Row): string => `| ${cellsOf(row).join(" | ")} |`;

/** The line of the table that names a group. */
const headOf = (group: Row["group"]): string => `| **${group}** | | | |`;

/** The rows as a Markdown table, each group under its name. */
export function tableOf(rows: readonly Row[]): string {
  const head = "| figure | Tidemark | Apache Kafka | Tidemark ÷ Kafka |\n|---|---|---|---|";
  const lines = groups.flatMap((group) => {
    const members = rows.filter((row) => row.group === group);
    return members.length === 0 ? [] : [headOf(group), ...members.map(lineOf)];
  });
  return [head, ...lines].join("\n");
}

/** How long each system was warmed up on each workload, as a Markdown table. */
export function warmUpTableOf(warmUps: readonly WarmUp[]): string {
  const described = ({ seconds, rounds, isSettled }: WarmUp): string =>
    `${seconds} s, ${rounds.length} rounds${isSettled ? "" : ", **not settled**"}`;
  const lines = Array.from(
    Map.groupBy(warmUps, ({ workload }) => workload),
    ([workload, ofWorkload]) => {
      const of = (name: string) => ofWorkload.flatMap((one) => (one.system === name ? [described(one)] : []));
      return `| ${workload} | ${of("Tidemark").join("; ") || "–"} | ${of("Apache Kafka").join("; ") || "–"} |`;
    },
  );
  return ["| warm-up | Tidemark | Apache Kafka |", "|---|---|---|", ...lines].join("\n");
}
