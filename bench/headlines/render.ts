import { withRegion } from "../report/document.ts";
import { row } from "../figures/context.ts";
import { persists } from "../measurement/disturbance.ts";
import { tag } from "../report/plots.ts";
import { cell, cellsOf, type Row } from "../report/report.ts";
import { AIMS, verdictOf } from "./aims.ts";
import { FIGURES, HEADLINES, type FigureId, type Measurements, type Result, UNPUBLISHED } from "./result.ts";

export const HEADLINE_CHART = "benchmarks-headlines.svg";
export const HEADLINE_RESULT = "benchmarks-headlines.json";
export const FURTHER_RESULT = "benchmarks-further.json";
const SMOKE_WARNING = "SMOKE TEST, NOT A RESULT: the rounds were too short, and nothing was warmed up.";

interface Line {
  readonly name: string;
  /** The medians and ranges of Tidemark and Kafka. */
  readonly cells: readonly string[];
  /** Tidemark's advantage: above 1 where it is better. Undefined unless both medians are positive. */
  readonly advantage: number | undefined;
  /** True if the ranges of the two systems overlap. */
  readonly overlaps: boolean;
  readonly caveats: string;
}

interface MeasuredRow extends Row {
  /** Why the figure is less reliable; empty if nothing is known. */
  readonly caveats: string;
}

const withCaveats = (name: string, caveats: string): string => (caveats === "" ? name : `${name} (${caveats})`);

function rowOfPair({ figures, workloads, warmUps, disturbances = [] }: Measurements, id: FigureId): MeasuredRow {
  const { name, unit, better } = FIGURES[id];
  const unsettled = warmUps.filter(({ workload, isSettled }) => workload === workloads[id] && !isSettled);
  const systems = [...new Set(unsettled.map(({ system }) => system))];
  const caveats = [
    ...(systems.length === 0 ? [] : [`${systems.length > 1 ? "both systems" : systems[0]} not settled`]),
    ...(disturbances.some((one) => one.workload === workloads[id] && persists(one)) ? ["disturbed"] : []),
  ].join("; ");
  return { ...row(figures[id] ?? {}, { group: "Produce", figure: name, unit, better }), caveats };
}

function advantageOf({ better, tidemark, kafka }: Row): number | undefined {
  if (tidemark === undefined || kafka === undefined || tidemark.median <= 0 || kafka.median <= 0) return undefined;
  return better === "more" ? tidemark.median / kafka.median : kafka.median / tidemark.median;
}

/** The row of the pair of clusters in which Tidemark compares worst. */
function rowOf(result: Result, id: FigureId): MeasuredRow {
  const rank = (measured: Row): number => advantageOf(measured) ?? Number.POSITIVE_INFINITY;
  return [result, ...(result.otherPairs ?? [])]
    .map((pair) => rowOfPair(pair, id))
    .reduce((worst, next) => (rank(next) < rank(worst) ? next : worst));
}

function lineOf(result: Result, id: FigureId): Line {
  const measured = rowOf(result, id);
  const { figure, unit, tidemark, kafka, caveats } = measured;
  const advantage = advantageOf(measured);
  const overlaps = advantage !== undefined && tidemark!.least <= kafka!.greatest && kafka!.least <= tidemark!.greatest;
  return { name: figure, cells: [cell(tidemark, unit), cell(kafka, unit)], advantage, overlaps, caveats };
}

const HEADLINE_IDS = Object.keys(HEADLINES) as FigureId[];
const linesOf = (result: Result, ids: readonly FigureId[]): Line[] => ids.map((id) => lineOf(result, id));
const winnerOf = (advantage: number): "Tidemark" | "Kafka" => (advantage > 1 ? "Tidemark" : "Kafka");

function factorOf({ advantage = 1, overlaps }: Line): string {
  const factor = Math.max(advantage, 1 / advantage);
  return `${factor.toFixed(factor < 10 ? 1 : 0)} ×${overlaps ? " (ranges overlap)" : ""}`;
}

function tableOf(lines: readonly Line[], heading = "figure"): string {
  const rows = lines.map((line) => {
    const better = line.advantage === undefined ? "–" : `${winnerOf(line.advantage)}, ${factorOf(line)}`;
    return `| ${[line.name, ...line.cells, better, line.caveats || "–"].join(" | ")} |`;
  });
  return [`| ${heading} | Tidemark | Apache Kafka | better | caveats |`, "|---|---|---|---|---|", ...rows].join("\n");
}

/** A Markdown table that names the better system for each figure. */
export function comparisonOf(result: Result, ids: readonly FigureId[]): string {
  return tableOf(linesOf(result, ids), result.isSmokeTest ? "SMOKE TEST, NOT A RESULT" : "figure");
}

/** The runs that the page shows. One run can be both. */
export interface Published {
  readonly headlines: Result;
  readonly further: Result;
}

const shortcomingsOf = (result: Result): string[] => [
  ...(result.isFinished ? [] : ["**The run did not finish.**"]),
  ...result.failures.map(({ stage }) => `**The stage \`${stage}\` failed**, so its figures are incomplete.`),
];

/** The further figures that a headline stage measures. */
const COMPACTION_IDS: readonly FigureId[] = ["compactionCpu", "compactionLatency"];

function furtherFiguresOf({ headlines, further }: Published): string {
  const ids = (Object.keys(FIGURES) as FigureId[]).filter((id) => !(id in HEADLINES) && !UNPUBLISHED.includes(id));
  const lines = ids.map((id) => lineOf(COMPACTION_IDS.includes(id) ? headlines : further, id));
  const origin = [
    `Measured by \`${further.command}\` on ${further.date}: ${further.setup}.`,
    "The compaction figures come from the headline run.",
    ...shortcomingsOf(further),
  ];
  return `${tableOf(lines)}\n\n${origin.join(" ")}`;
}

/** The chart, the table and the origin of a run, in Markdown. */
export function headlinesOf(result: Result, chartFile = HEADLINE_CHART): string {
  const origin = [
    `Medians (minimum … maximum), measured by \`${result.command}\` in ${Math.round(result.seconds / 60)} minutes on`,
    `${result.date}: ${result.setup}. Memory: ${result.memory}.`,
    ...shortcomingsOf(result),
  ];
  return [
    ...(result.isSmokeTest ? [`**${SMOKE_WARNING}**`] : []),
    `![The headline figures as ratios between Tidemark and Apache Kafka](${chartFile})`,
    comparisonOf(result, HEADLINE_IDS),
    origin.join(" "),
  ].join("\n\n");
}

/** The aims and their verdicts, for the console only. */
export function aimsOf(result: Result): string {
  const lines = Object.entries(AIMS).map(([id, aim]) => {
    const measured = rowOf(result, id as FigureId);
    const cells = cellsOf({ ...measured, figure: withCaveats(measured.figure, measured.caveats) });
    return `| ${[...cells, aim === null ? "–" : verdictOf(aim, measured)].join(" | ")} |`;
  });
  const head = ["| figure | Tidemark | Apache Kafka | Tidemark ÷ Kafka | aim |", "|---|---|---|---|---|"];
  const origin = `Medians (minimum … maximum), measured on ${result.date} at commit ${result.commit}: ${result.setup}.`;
  return [...head, ...lines, "", result.isSmokeTest ? `**${SMOKE_WARNING}**` : origin].join("\n");
}

/** docs/reference/benchmarks.md with the figures of `runs`. @throws Error for a smoke test */
export function withFigures(page: string, runs: Published): string {
  const { headlines, further } = runs;
  if (headlines.isSmokeTest || further.isSmokeTest) throw new Error("the result of a smoke test cannot be published");
  const regions = [
    { name: "headlines", text: headlinesOf(headlines) },
    { name: "further", text: furtherFiguresOf(runs) },
  ];
  return regions.reduce((text, region) => withRegion(text, region), page);
}

const CHART = { width: 960, axis: 660, reach: 170, top: 34, rowHeight: 24 } as const;
const COLORS = { Tidemark: "#0b6fb8", Kafka: "#c2570c" } as const;

/** One bar per headline on a logarithmic scale: to the right where Tidemark is better, to the left where Kafka is. */
export function headlineChartOf(result: Result): string {
  const { width, axis, reach, top, rowHeight } = CHART;
  const lines = linesOf(result, HEADLINE_IDS);
  const lengthOf = ({ advantage = 1 }: Line): number => Math.abs(Math.log(advantage));
  const scale = reach / Math.max(Math.log(10), ...lines.map(lengthOf));
  const bars = lines.flatMap((line, index) => {
    const y = top + index * rowHeight;
    const name = tag("text", { x: 12, y: y + 15 }, withCaveats(line.name, line.caveats));
    if (line.advantage === undefined) return [name, tag("text", { x: axis + 6, y: y + 15 }, "no ratio")];
    const [length, fill] = [lengthOf(line) * scale, COLORS[winnerOf(line.advantage)]];
    const left = line.advantage > 1 ? axis : axis - length;
    return [
      name,
      tag("rect", { x: left, y: y + 3, width: length, height: rowHeight - 8, fill }),
      tag("text", { x: left + length + 6, y: y + 15, fill }, factorOf(line)),
    ];
  });
  const height = top + lines.length * rowHeight + 12;
  const content = [
    tag("rect", { width, height, fill: "#fff" }),
    ...(result.isSmokeTest
      ? [tag("text", { x: 12, y: 22, fill: "#c00", "font-weight": "bold" }, SMOKE_WARNING.split(":")[0])]
      : []),
    tag("text", { x: axis - 8, y: 22, fill: COLORS.Kafka, "text-anchor": "end" }, "Kafka is better"),
    tag("text", { x: axis + 8, y: 22, fill: COLORS.Tidemark }, "Tidemark is better (logarithmic scale)"),
    ...bars,
    tag("line", { x1: axis, x2: axis, y1: 10, y2: height - 8, stroke: "#555" }),
  ];
  const frame = { xmlns: "http://www.w3.org/2000/svg", width, height, viewBox: `0 0 ${width} ${height}` };
  return tag("svg", { ...frame, "font-family": "sans-serif", "font-size": 12, fill: "#222" }, content.join(""));
}
