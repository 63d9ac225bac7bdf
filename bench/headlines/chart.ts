import { digits } from "../report/report.ts";
import { tag } from "../report/svg.ts";
import { costOf, curvesOf, isBehind, type Point, SYSTEMS } from "./curve.ts";
import type { Result } from "./result.ts";

const PANEL = { width: 460, height: 320, left: 70, right: 430, top: 60, bottom: 300 } as const;
const COLORS = ["#0b6fb8", "#c2570c"] as const;
const COST_TICKS = [1, 10, 100, 1000, 10_000, 100_000].flatMap((power) => [power, 2 * power, 5 * power]);

type Scale = (value: number) => number;

function logScale(values: readonly number[], [from, to]: [number, number]): Scale {
  const [least, greatest] = [Math.min(...values), Math.max(...values)];
  return (value) => from + ((to - from) * Math.log(value / least)) / Math.log(greatest / least);
}

function seriesOf(points: readonly Point[], index: number, { x, y }: Record<"x" | "y", Scale>): string {
  const stroke = COLORS[index]!;
  const dots = points.flatMap(({ rate, sides }) => {
    const cost = costOf(sides[index]!);
    return cost ? [{ ...cost, cx: x(rate), cy: y(cost.median), fill: isBehind(sides[index]!) ? "#fff" : stroke }] : [];
  });
  const path = dots.map(({ cx, cy }) => `${cx.toFixed(1)},${cy.toFixed(1)}`).join(" ");
  const marks = dots.flatMap(({ cx, cy, fill, least, greatest }) => [
    tag("line", { x1: cx, x2: cx, y1: y(least), y2: y(greatest) }),
    tag("circle", { cx, cy, r: 4.5, fill }),
  ]);
  return tag("g", { stroke, "stroke-width": 2 }, tag("polyline", { points: path, fill: "none" }) + marks.join(""));
}

/** CPU time per delivered record against the offered rate. The panels, one per workload, share logarithmic scales. */
export function curveChartOf(result: Result): string {
  const [{ left, right, top, bottom }, curves] = [PANEL, [...curvesOf(result)]];
  const all = curves.flatMap(([, points]) => points);
  const costs = all.flatMap(({ sides }) => sides.flatMap((side) => costOf(side) ?? []));
  const bounds = costs.flatMap(({ least, greatest }) => [least / 1.3, greatest * 1.3]);
  const rates = [...new Set(all.map(({ rate }) => rate))];
  const [x, y] = [logScale(rates, [left + 10, right - 10]), logScale(bounds, [bottom, top])];
  const axes = [
    ...COST_TICKS.filter((cost) => y(cost) >= top && y(cost) <= bottom).flatMap((cost) => [
      tag("line", { x1: left, x2: right, y1: y(cost), y2: y(cost), stroke: "#ddd" }),
      tag("text", { x: left - 6, y: y(cost) + 4, "text-anchor": "end" }, `${cost.toLocaleString("en-US")} µs`),
    ]),
    ...rates.map((rate) => tag("text", { x: x(rate), y: bottom + 16, "font-size": 11 }, digits(rate))),
    tag("text", { x: (left + right) / 2, y: bottom + 36 }, "offered records/s"),
  ];
  const panels = curves.map(([workload, points], index) => {
    const transform = `translate(${(index % 2) * PANEL.width} ${(index >> 1) * PANEL.height})`;
    const title = tag("text", { x: (left + right) / 2, y: top - 8, "font-weight": "bold" }, workload);
    const series = SYSTEMS.map((_, system) => seriesOf(points, system, { x, y }));
    return tag("g", { transform, "text-anchor": "middle" }, [title, ...axes, ...series].join(""));
  });
  const [width, height] = [2 * PANEL.width, Math.ceil(curves.length / 2) * PANEL.height + 30];
  const title = result.isSmokeTest ? "SMOKE TEST, NOT A RESULT" : "Broker CPU time per delivered record (log scales)";
  const legend = [...SYSTEMS.map((name) => `● ${name}`), "○ fell behind"].map((text, index) =>
    tag("text", { x: 540 + 125 * index, y: 22, fill: COLORS[index] ?? "#222" }, text),
  );
  const content = [tag("rect", { width, height, fill: "#fff" }), tag("text", { x: 12, y: 22 }, title), ...legend];
  const frame = { xmlns: "http://www.w3.org/2000/svg", width, height, viewBox: `0 0 ${width} ${height}`, fill: "#222" };
  return tag("svg", { ...frame, "font-family": "sans-serif", "font-size": 12 }, [...content, ...panels].join(""));
}
