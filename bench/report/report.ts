import type { Summary } from "../../test/harness/measurement/statistics.ts";
import type { WarmUp } from "../measurement/warm-up.ts";

/** What the rows of the table are about, in its order. */
const groups = [
  "Produce",
  "Consume",
  "Backlogs and compaction",
  "Failover and startup",
  "Memory",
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
  /** Why the figure cannot be published. */
  readonly caveats?: readonly string[];
}

export const digits = (value: number): string =>
  value >= 100 ? Math.round(value).toLocaleString("en-US") : value.toPrecision(value < 1 ? 2 : 3);

export function cell(summary: Summary | undefined, unit: string): string {
  if (summary === undefined) return "–";
  const spread = summary.runs > 1 ? ` (${digits(summary.least)} … ${digits(summary.greatest)})` : "";
  return `${digits(summary.median)} ${unit}${spread}`;
}

/** Tidemark's advantage: above 1 where it is better. Undefined unless both medians are positive. */
export function advantageOf({ better, tidemark, kafka }: Row): number | undefined {
  if (tidemark === undefined || kafka === undefined || tidemark.median <= 0 || kafka.median <= 0) return undefined;
  return better === "more" ? tidemark.median / kafka.median : kafka.median / tidemark.median;
}

/** Undefined if a system was not measured, or if the ranges of the two systems overlap. */
export function winnerOf(row: Row): "Tidemark" | "Kafka" | undefined {
  const [advantage, { tidemark, kafka }] = [advantageOf(row), row];
  if (advantage === undefined || (tidemark!.least <= kafka!.greatest && kafka!.least <= tidemark!.greatest)) {
    return undefined;
  }
  return advantage > 1 ? "Tidemark" : "Kafka";
}

export function markdownOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [lineOf(head), `|${"---|".repeat(head.length)}`, ...rows.map(lineOf)].join("\n");
}

function betterOf(row: Row): string {
  const [advantage, winner] = [advantageOf(row), winnerOf(row)];
  if (advantage === undefined) return "–";
  const factor = Math.max(advantage, 1 / advantage);
  if (winner === undefined) return "neither";
  // With one decimal, a narrow lead would read as a tie.
  if (factor < 1.1) return `${winner}, ${factor.toFixed(2)} ×`;
  return `${winner}, ${factor.toFixed(factor < 10 ? 1 : 0)} ×`;
}

/** The rows as a Markdown table. Kafka's columns, the caveats and the names of groups appear only where needed. */
export function tableOf(rows: readonly Row[]): string {
  const columns: Record<string, (row: Row) => string> = {
    figure: ({ figure }) => figure,
    Tidemark: ({ tidemark, unit }) => cell(tidemark, unit),
  };
  if (rows.some(({ kafka }) => kafka !== undefined)) {
    columns["Apache Kafka"] = ({ kafka, unit }) => cell(kafka, unit);
    columns["better"] = betterOf;
  }
  if (rows.some(({ caveats = [] }) => caveats.length > 0)) {
    columns["caveats"] = ({ caveats = [] }) => caveats.join("; ") || "–";
  }
  const head = Object.keys(columns);
  const present = groups.filter((group) => rows.some((row) => row.group === group));
  const lines = present.flatMap((group) => [
    ...(present.length > 1 ? [head.map((_, index) => (index === 0 ? `**${group}**` : ""))] : []),
    ...rows.filter((row) => row.group === group).map((row) => Object.values(columns).map((cellOf) => cellOf(row))),
  ]);
  return markdownOf(head, lines);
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
