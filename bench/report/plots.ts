import { digits, type Point, type Row } from "./report.ts";

const PANEL = { width: 400, height: 270, left: 62, right: 30, top: 40, bottom: 50 } as const;
const LEGEND_HEIGHT = 32;
const COLUMNS = 2;
const SYSTEMS = [
  { key: "tidemark", name: "Tidemark", colour: "#0b6fb8", dashes: "none" },
  { key: "kafka", name: "Apache Kafka", colour: "#c2570c", dashes: "6 4" },
] as const;

type Plotted = Row & { readonly point: Point };
type Attributes = Readonly<Record<string, string | number>>;

/** An SVG file that belongs beside the page. */
export interface Plot {
  readonly file: string;
  readonly title: string;
  readonly svg: string;
}

export function tag(name: string, attributes: Attributes, content = ""): string {
  const shown = (value: string | number) => (typeof value === "number" ? Math.round(value * 10) / 10 : value);
  const written = Object.entries(attributes).map(([key, value]) => ` ${key}="${shown(value)}"`);
  return `<${name}${written.join("")}>${content}</${name}>\n`;
}

const label = (text: string, attributes: Attributes): string =>
  tag("text", { "text-anchor": "middle", ...attributes }, text);

const strokeOf = ({ colour, dashes }: (typeof SYSTEMS)[number]): Attributes => ({
  fill: "none",
  stroke: colour,
  "stroke-width": 2,
  "stroke-dasharray": dashes,
});

/** Round values from 0 up to `greatest` or beyond. */
function ticksTo(greatest: number): number[] {
  if (greatest <= 0) return [0, 1];
  const power = 10 ** Math.floor(Math.log10(greatest / 5));
  const step = power * ([1, 2, 5].find((times) => 5 * times * power >= greatest) ?? 10);
  return Array.from({ length: Math.ceil(greatest / step) + 1 }, (_, index) => index * step);
}

/** One figure of both systems. The counts are on a logarithmic axis; the figure is on a linear one, from 0. */
function panelOf(rows: readonly Plotted[]): string {
  const { width, height, left, right, top, bottom } = PANEL;
  const { point, unit, better } = rows[0]!;
  const logs = rows.map((row) => Math.log(row.point.count));
  const [least, span] = [Math.min(...logs), Math.max(...logs) - Math.min(...logs) || 1];
  const ticks = ticksTo(Math.max(...rows.flatMap((row) => SYSTEMS.map(({ key }) => row[key]?.median ?? 0))));
  const xOf = (row: Plotted) => left + 16 + ((Math.log(row.point.count) - least) / span) * (width - left - right - 32);
  const yOf = (value: number) => height - bottom - (value / ticks.at(-1)!) * (height - top - bottom);
  const grid = ticks.flatMap((tick) => [
    tag("line", { x1: left, x2: width - right, y1: yOf(tick), y2: yOf(tick), stroke: tick === 0 ? "#555" : "#e2e2e2" }),
    label(tick.toLocaleString("en-US"), { x: left - 6, y: yOf(tick) + 4, "text-anchor": "end" }),
  ]);
  const curves = SYSTEMS.flatMap((system) => {
    const spots = rows.flatMap((row) => {
      const value = row[system.key]?.median;
      return value === undefined ? [] : [{ x: xOf(row), y: yOf(value), value }];
    });
    const points = spots.map(({ x, y }) => `${x.toFixed(1)},${y.toFixed(1)}`).join(" ");
    return [
      tag("polyline", { points, ...strokeOf(system) }),
      ...spots.map(({ x, y }) => tag("circle", { cx: x, cy: y, r: 3, fill: system.colour })),
      ...spots
        .slice(-1)
        .map(({ x, y, value }) =>
          label(digits(value), { x: x + 7, y: y - 2, fill: system.colour, "text-anchor": "start" }),
        ),
    ];
  });
  return [
    label(point.panel, { x: width / 2, y: 20, "font-weight": "bold", "font-size": 13 }),
    label(`${unit} (${better} is better)`, { transform: `translate(16 ${(top + height - bottom) / 2}) rotate(-90)` }),
    label(point.over, { x: (left + width - right) / 2, y: height - bottom + 34 }),
    ...rows.map((row) => label(row.point.count.toLocaleString("en-US"), { x: xOf(row), y: height - bottom + 17 })),
    ...grid,
    ...curves,
  ].join("");
}

function svgOf(rows: readonly Plotted[]): string {
  const panels = [...Map.groupBy(rows, ({ point }) => point.panel).values()].map((ofPanel, index) => {
    const [x, y] = [(index % COLUMNS) * PANEL.width, LEGEND_HEIGHT + Math.floor(index / COLUMNS) * PANEL.height];
    const rising = ofPanel.toSorted((one, other) => one.point.count - other.point.count);
    return tag("g", { transform: `translate(${x} ${y})` }, panelOf(rising));
  });
  const legend = SYSTEMS.flatMap((system, index) => {
    const x = PANEL.left + index * 130;
    return [tag("path", { d: `M${x} 18h26`, ...strokeOf(system) }), tag("text", { x: x + 32, y: 22 }, system.name)];
  });
  const [width, height] = [COLUMNS * PANEL.width, LEGEND_HEIGHT + Math.ceil(panels.length / COLUMNS) * PANEL.height];
  const frame = { xmlns: "http://www.w3.org/2000/svg", width, height, viewBox: `0 0 ${width} ${height}` };
  // The page behind it may be dark.
  const content = [tag("rect", { width, height, fill: "#fff" }), ...legend, ...panels].join("");
  return tag("svg", { ...frame, "font-family": "sans-serif", "font-size": 11, fill: "#222" }, content);
}

/** One plot for each thing that rows were measured over. */
export function plotsOf(rows: readonly Row[]): Plot[] {
  const plotted = rows.filter((row): row is Plotted => row.point !== undefined);
  return Array.from(
    Map.groupBy(plotted, ({ point }) => point.over),
    ([over, ofPlot]) => ({
      file: `benchmarks-${over}.svg`,
      title: `Scaling with the number of ${over}`,
      svg: svgOf(ofPlot),
    }),
  );
}
