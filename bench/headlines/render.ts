/* The Markdown of the benchmarks page, the README and the console. */
import { withRegion } from "../report/document.ts";
import { cell, cellsOf, digits, warmUpTableOf } from "../report/report.ts";
import { AIMS, verdictOf } from "./aims.ts";
import type { Line, Published, Table } from "./lines.ts";
import { factorOf, lineOf, linesOf, originOf, pairsOf, tablesOf, winnerOf } from "./lines.ts";
import { FIGURES, type FigureId, type Result } from "./result.ts";

export const RESULT_FILES = {
  produce: "benchmarks-produce.json",
  headlines: "benchmarks-headlines.json",
  further: "benchmarks-further.json",
} as const;

const markdownOf = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [`| ${head.join(" | ")} |`, `|${"---|".repeat(head.length)}`, ...rows.map((row) => `| ${row.join(" | ")} |`)].join(
    "\n",
  );

/** A table that names the better system for each figure. */
function comparisonOf(lines: readonly Line[]): string {
  const rows = lines.map(({ figure, unit, tidemark, kafka, advantage, caveats }) => {
    const better = advantage === undefined ? "–" : `${winnerOf(advantage)}, ${factorOf(advantage)}`;
    return [figure, cell(tidemark, unit), cell(kafka, unit), better, caveats || "–"];
  });
  return markdownOf(["figure", "Tidemark", "Apache Kafka", "better", "caveats"], rows);
}

function pairCountOf({ run, lines }: Table): string[] {
  const batched = lines.find(({ id }) => id === "produceJava" || id === "produceLibrdkafka");
  if (batched === undefined) return [];
  const count = pairsOf(run).filter(({ figures }) => batched.id in figures).length;
  return [`Batched produce: ${count === 1 ? "one pair" : `Tidemark's worst of ${count} pairs`} of clusters.`];
}

function shortcomingsOf({ memory, failures, omittedStages = [] }: Result): string[] {
  return [
    ...(memory.includes("not pinned") ? ["Free memory is not pinned."] : []),
    ...(omittedStages.length === 0 ? [] : [`Stages without figures: \`${omittedStages.join("`, `")}\`.`]),
    ...failures.map(({ stage }) => `**The stage \`${stage}\` failed.**`),
  ];
}

function captionOf(table: Table, file: string): string {
  const { command, date, setup } = table.run;
  const origin = `\`${command}\` on ${date} ([every round](${file})): ${setup}.`;
  return [origin, ...pairCountOf(table), ...shortcomingsOf(table.run)].join(" ");
}

/** docs/reference/benchmarks.md with the figures of `runs`. */
export function withFigures(page: string, runs: Published): string {
  const files = { ...RESULT_FILES, ...(runs.produce === runs.headlines && { produce: RESULT_FILES.headlines }) };
  return Object.entries(tablesOf(runs)).reduce((text, [name, table]) => {
    const caption = captionOf(table, files[name as keyof Published]);
    return withRegion(text, { name, text: `${caption}\n\n${comparisonOf(table.lines)}` });
  }, page);
}

/** The README's figures with their names, in its order. */
const README_NAMES: Partial<Record<FigureId, string>> = {
  produceJava: "batched produce per broker CPU-second",
  failoverKill: "failover after `kill -9` of a leader",
  startup: "startup, until the first acknowledgement",
  memoryLoaded: "memory of a broker under produce load",
  backlog: "backlog read per leader CPU-second",
  oldBacklogEvicted: "the same from disk, after ten minutes",
  compaction: "time to compact 1 GB",
  packagedConnections: "memory for 10,000 idle connections",
};

/** README.md with the figures of `runs`. */
export function withReadmeFigures(readme: string, runs: Published): string {
  const tables = Object.values(tablesOf(runs));
  const published = tables.flatMap(({ run, lines }) => lines.map((line) => ({ ...line, origin: originOf(run) })));
  const rows = Object.entries(README_NAMES).flatMap(([id, name]) => {
    const line = published.find((candidate) => candidate.id === id);
    if (line?.advantage === undefined) return [];
    const winner = line.overlaps ? undefined : winnerOf(line.advantage);
    const medianOf = (system: "Tidemark" | "Kafka"): string => {
      const text = `${digits((system === "Kafka" ? line.kafka : line.tidemark)!.median)} ${line.unit}`;
      return system === winner ? `**${text}**` : text;
    };
    return [[name, medianOf("Tidemark"), medianOf("Kafka"), line.origin.tidemark]];
  });
  const all = (part: "kafka" | "machine"): string =>
    [...new Set(published.map(({ origin }) => origin[part]))].join(" and ");
  const head = [`on ${all("machine")}`, "Tidemark", `Apache Kafka ${all("kafka")}`, "Tidemark's version"];
  return withRegion(readme, { name: "figures", text: markdownOf(head, rows) });
}

/** The aims of the measured figures, and their verdicts. */
function aimsOf(result: Result): string {
  const rows = Object.entries(AIMS).flatMap(([id, aim]) => {
    const line = lineOf(result, id as FigureId);
    if (line.tidemark === undefined) return [];
    return [[...cellsOf(line), aim === null ? "–" : verdictOf(aim, line)]];
  });
  return markdownOf(["figure", "Tidemark", "Apache Kafka", "Tidemark ÷ Kafka", "aim"], rows);
}

/** Everything that a run has measured, for the console. */
export function reportOf(result: Result): string {
  const { isSmokeTest, date, commit, setup, warmUps } = result;
  const origin = isSmokeTest
    ? "**SMOKE TEST, NOT A RESULT: the rounds were too short, and nothing was warmed up.**"
    : `Medians (minimum … maximum), measured on ${date} at commit ${commit}: ${setup}.`;
  const comparison = comparisonOf(linesOf(result, Object.keys(FIGURES) as FigureId[]));
  const caption = [origin, ...shortcomingsOf(result)].join(" ");
  return `${[caption, comparison, aimsOf(result), warmUpTableOf(warmUps)].join("\n\n")}\n`;
}
