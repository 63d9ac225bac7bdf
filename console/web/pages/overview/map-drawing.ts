/* Draws the partition map. Every state has a shape as well as a colour. */
import type { BrokerState, PartitionState, TopicState } from "../../../api/cluster-state.ts";
import { type ShownHealth, shownHealth, worstHealth } from "../../../api/shown-health.ts";
import { type Cell, LABEL_PX, type MapLayout } from "./map-layout.ts";

const TOKENS = ["cell", "text", "muted", "surface", "accent", "warning-fill", "on-warning", "bad"] as const;
const LEADER_COLOURS = 6;

type Palette = Readonly<Record<(typeof TOKENS)[number], string>> & { readonly leaders: readonly string[] };

/** A canvas cannot use CSS variables, so the browser resolves them as the element's text colour. */
function paletteOf(canvas: HTMLCanvasElement): Palette {
  const resolve = (token: string): string => {
    canvas.style.color = `var(--${token})`;
    return getComputedStyle(canvas).color;
  };
  const colours = Object.fromEntries(TOKENS.map((token) => [token, resolve(token)]));
  const leaders = Array.from({ length: LEADER_COLOURS }, (_, index) => resolve(`leader-${index}`));
  return { ...(colours as Omit<Palette, "leaders">), leaders };
}

/** Leaders have colours only while there are few enough to tell apart, and no trouble has to stand out. */
export function hasLeaderColours(brokers: readonly BrokerState[], topics: readonly TopicState[]): boolean {
  if (brokers.length < 2 || brokers.length > LEADER_COLOURS) return false;
  const count = topics.reduce((sum, { partitions, isInternal }) => sum + (isInternal ? 0 : partitions.length), 0);
  return count <= 300 && topics.every(({ partitions }) => partitions.every((one) => shownHealth(one) === "healthy"));
}

export interface MapScene {
  readonly layout: MapLayout;
  readonly widthPx: number;
  readonly topics: readonly TopicState[];
  readonly brokers: readonly BrokerState[];
  /** The other cells are faded. Null: none are. */
  readonly isMarked: ((cell: Cell) => boolean) | null;
  readonly isOutlined: (cell: Cell) => boolean;
}

type Context = CanvasRenderingContext2D;

function drawShape(context: Context, { x, y, size }: Cell, health: ShownHealth): void {
  const lines = (...paths: readonly (readonly [number, number, number, number])[]): void => {
    context.beginPath();
    for (const [fromX, fromY, toX, toY] of paths) {
      context.moveTo(x + fromX * size, y + fromY * size);
      context.lineTo(x + toX * size, y + toY * size);
    }
    context.stroke();
  };
  context.lineWidth = Math.max(1, size / 14);
  if (health === "offline") lines([0.27, 0.27, 0.73, 0.73], [0.73, 0.27, 0.27, 0.73]);
  else if (health === "under-min-isr" && size < 20) lines([0, 1, 1, 0]);
  else if (health === "under-min-isr") lines([0, 0.3, 0.3, 0], [0.7, 0, 1, 0.3]);
  else if (health === "under-replicated" || health === "damaged") {
    context.fill(new Path2D(`M${x + size} ${y}v${Math.max(3, size * 0.3)}L${x + size - Math.max(3, size * 0.3)} ${y}`));
  }
}

/** The leader's id, above one dot for each replica. The dot of a replica outside the ISR is hollow. */
function drawDetails(context: Context, { x, y, size }: Cell, { leader, replicas, isr }: PartitionState): void {
  context.fillText(String(leader), x + size / 2, y + size * 0.4, size - 2);
  const step = Math.min(size / 4.6, (size - 4) / replicas.length);
  context.lineWidth = 1;
  for (const [index, replica] of replicas.entries()) {
    context.beginPath();
    context.arc(x + size / 2 + (index - (replicas.length - 1) / 2) * step, y + size * 0.79, step * 0.28, 0, 7);
    if (isr.includes(replica)) context.fill();
    else context.stroke();
  }
}

function drawLabels(context: Context, { layout, topics }: MapScene, { palette, font }: Style): void {
  context.font = `12px ${font}`;
  context.textAlign = "left";
  for (const { topic, x, y, width } of layout.labels) {
    const { name, isInternal } = topics[topic]!;
    let text = name;
    for (let keep = Math.min(name.length, 200); keep > 1 && context.measureText(text).width > width + 12; keep--) {
      text = `${name.slice(0, keep - 1)}…`;
    }
    context.fillStyle = isInternal ? palette.muted : palette.text;
    context.fillText(text, x, y + LABEL_PX / 2 - 1);
  }
}

interface Style {
  readonly palette: Palette;
  readonly font: string;
  /** By broker id. */
  readonly leaderColours: ReadonlyMap<number, string>;
}

function drawCell(context: Context, cell: Cell, topic: TopicState, { palette, leaderColours }: Style): void {
  const partition = cell.partition === null ? undefined : topic.partitions[cell.partition];
  const health = partition === undefined ? worstHealth(topic) : shownHealth(partition);
  const calm = (topic.isInternal ? undefined : leaderColours.get(partition?.leader ?? -1)) ?? palette.cell;
  const [fill, ink] = {
    healthy: [calm, palette.text],
    reassigning: [palette.accent, palette.surface],
    "under-replicated": [palette["warning-fill"], palette["on-warning"]],
    damaged: [palette["warning-fill"], palette["on-warning"]],
    "under-min-isr": [palette.bad, palette.surface],
    offline: [palette.bad, palette.surface],
  }[health] as [string, string];
  context.fillStyle = fill;
  if (cell.size < 10) context.fillRect(cell.x, cell.y, cell.size, cell.size);
  else {
    context.beginPath();
    context.roundRect(cell.x, cell.y, cell.size, cell.size, cell.size / 7);
    context.fill();
  }
  if (health !== "healthy") {
    context.fillStyle = context.strokeStyle = palette.surface;
    drawShape(context, cell, health);
  }
  if (cell.size < 20 || partition === undefined || health === "offline") return;
  context.fillStyle = context.strokeStyle = ink;
  drawDetails(context, cell, partition);
}

export function drawMap(canvas: HTMLCanvasElement, scene: MapScene): void {
  const { layout, widthPx, topics, brokers, isMarked, isOutlined } = scene;
  const palette = paletteOf(canvas);
  const coloured = hasLeaderColours(brokers, topics) ? brokers : [];
  const leaderColours = new Map(coloured.map(({ id }, index) => [id, palette.leaders[index]!]));
  const style = { palette, leaderColours, font: getComputedStyle(canvas).fontFamily };
  [canvas.width, canvas.height] = [widthPx * devicePixelRatio, layout.height * devicePixelRatio];
  const context = canvas.getContext("2d")!;
  context.scale(devicePixelRatio, devicePixelRatio);
  context.textBaseline = "middle";
  drawLabels(context, scene, style);
  context.font = `600 ${(layout.cells[0]?.size ?? 0) >= 28 ? 12 : 10}px ${style.font}`;
  context.textAlign = "center";
  for (const cell of layout.cells) {
    context.globalAlpha = isMarked === null || isMarked(cell) ? 1 : 0.2;
    drawCell(context, cell, topics[cell.topic]!, style);
    if (!isOutlined(cell)) continue;
    [context.strokeStyle, context.lineWidth] = [palette.text, cell.size < 10 ? 1 : 2];
    context.beginPath();
    context.roundRect(cell.x - 0.5, cell.y - 0.5, cell.size + 1, cell.size + 1, cell.size / 6);
    context.stroke();
  }
}
