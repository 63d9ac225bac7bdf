import { tag } from "../report/svg.ts";
import { factorOf, type Line, originOf, type Published, type Table, tablesOf, winnerOf } from "./lines.ts";

const CHART = { width: 1000, axis: 480, reach: 140, caveats: 680, top: 34, rowHeight: 24 } as const;
const COLORS = { Tidemark: "#0b6fb8", Kafka: "#c2570c" } as const;

/** The ratio of the mix depends on its rate, so one bar would mislead. */
const hasBar = ({ id }: Line): boolean => !id.startsWith("mix");
const lengthOf = ({ advantage = 1 }: Line): number => Math.abs(Math.log(advantage));

function headingOf({ run }: Table, y: number): string[] {
  const { machine, tidemark, kafka } = originOf(run);
  const origin = `Tidemark ${tidemark} and Kafka ${kafka} on ${machine}`;
  const text = run.isSmokeTest ? "SMOKE TEST, NOT A RESULT" : origin;
  return [tag("text", { x: 12, y: y + 15, "font-weight": "bold" }, text)];
}

function barOf(line: Line, { y, scale }: { y: number; scale: number }): string[] {
  const { axis, rowHeight } = CHART;
  const { advantage, figure, caveats } = line;
  const texts = [
    tag("text", { x: 12, y: y + 15 }, figure),
    ...(caveats === "" ? [] : [tag("text", { x: CHART.caveats, y: y + 15, fill: "#555" }, caveats)]),
  ];
  if (advantage === undefined) return [...texts, tag("text", { x: axis + 6, y: y + 15 }, "no ratio")];
  const [length, fill] = [lengthOf(line) * scale, COLORS[winnerOf(advantage)]];
  const left = advantage > 1 ? axis : axis - length;
  return [
    ...texts,
    tag("rect", { x: left, y: y + 3, width: length, height: rowHeight - 8, fill }),
    tag("text", { x: left + length + 6, y: y + 15, fill }, factorOf(advantage)),
  ];
}

/** One bar per headline on a logarithmic scale: to the right where Tidemark is better, to the left where Kafka is. */
export function headlineChartOf(runs: Published): string {
  const { width, axis, reach, caveats, top, rowHeight } = CHART;
  const { produce, headlines } = tablesOf(runs);
  const tables = [produce, headlines].map((table) => ({ ...table, lines: table.lines.filter(hasBar) }));
  const scale = reach / Math.max(Math.log(10), ...tables.flatMap(({ lines }) => lines.map(lengthOf)));
  const rows = tables.flatMap((table) => (table.lines.length === 0 ? [] : [table, ...table.lines]));
  const height = top + rows.length * rowHeight + 12;
  const content = [
    tag("rect", { width, height, fill: "#fff" }),
    tag("text", { x: axis - 8, y: 22, fill: COLORS.Kafka, "text-anchor": "end" }, "Kafka is better"),
    tag("text", { x: axis + 8, y: 22, fill: COLORS.Tidemark }, "Tidemark is better (log scale)"),
    tag("text", { x: caveats, y: 22, fill: "#555" }, "caveats"),
    ...rows.flatMap((row, index) => {
      const y = top + index * rowHeight;
      return "run" in row ? headingOf(row, y) : barOf(row, { y, scale });
    }),
    tag("line", { x1: axis, x2: axis, y1: 10, y2: height - 8, stroke: "#555" }),
  ];
  const frame = { xmlns: "http://www.w3.org/2000/svg", width, height, viewBox: `0 0 ${width} ${height}` };
  return tag("svg", { ...frame, "font-family": "sans-serif", "font-size": 12, fill: "#222" }, content.join(""));
}
