/* Where the cells of the partition map are. The layout depends only on the topics and their partition counts. */
import type { TopicState } from "../../../api/cluster-state.ts";

export interface Cell {
  /** The topic's index in the cluster state. */
  readonly topic: number;
  /** Null: the cell stands for the whole topic. */
  readonly partition: number | null;
  readonly x: number;
  readonly y: number;
  readonly size: number;
}

export interface MapLayout {
  readonly cells: readonly Cell[];
  readonly labels: readonly {
    readonly topic: number;
    readonly x: number;
    readonly y: number;
    readonly width: number;
  }[];
  readonly height: number;
}

/** Leaves room for the outline of a cell. */
const EDGE_PX = 3;
export const LABEL_PX = 20;
const LABELLED_TOPICS_MAX = 80;
/** With more partitions, there is one cell for each topic. */
const PARTITION_CELLS_MAX = 12_000;
const BLOCK_GAP_PX = 20;
/** An estimate of the width of a label's character. */
const CHARACTER_PX = 6.8;

const cellSize = (cells: number): number =>
  cells <= 200 ? 28 : cells <= 500 ? 20 : cells <= 1500 ? 12 : cells <= 4000 ? 8 : 6;
const pitchOf = (size: number): number => size + (size >= 20 ? 4 : size >= 10 ? 2 : 1);

/** Each topic is a block of cells below its name. Blocks fill lines, as words do. */
function labelled(topics: readonly TopicState[], order: readonly number[], widthPx: number): MapLayout {
  const own = topics.reduce((sum, topic) => sum + (topic.isInternal ? 0 : topic.partitions.length), 0);
  const [cells, labels] = [[] as Cell[], [] as MapLayout["labels"][number][]];
  let [x, y, lineHeight] = [0, 0, 0];
  for (const [position, topic] of order.entries()) {
    const { name, isInternal, partitions } = topics[topic]!;
    // Internal topics have many partitions and are of less interest.
    const size = isInternal ? Math.min(10, cellSize(own)) : cellSize(own);
    const pitch = pitchOf(size);
    const columnsMax = Math.max(1, Math.min(Math.floor(widthPx / pitch), isInternal ? 25 : Infinity));
    // Rows of equal length: 24 cells become two rows of 12, not 23 and 1.
    const columns = Math.ceil(partitions.length / Math.ceil(partitions.length / columnsMax)) || 1;
    const width = Math.min(widthPx, Math.max(columns * pitch, Math.min(name.length * CHARACTER_PX, 200)));
    const startsInternal = isInternal && topics[order[position - 1] ?? -1]?.isInternal === false;
    if (x > 0 && (x + width > widthPx || startsInternal)) [x, y, lineHeight] = [0, y + lineHeight + 12, 0];
    labels.push({ topic, x: x + EDGE_PX, y, width });
    for (let partition = 0; partition < partitions.length; partition++) {
      const [column, row] = [partition % columns, Math.floor(partition / columns)];
      cells.push({ topic, partition, x: x + EDGE_PX + column * pitch, y: y + LABEL_PX + row * pitch, size });
    }
    lineHeight = Math.max(lineHeight, LABEL_PX + Math.ceil(partitions.length / columns) * pitch);
    x += width + BLOCK_GAP_PX;
  }
  return { cells, labels, height: y + lineHeight + EDGE_PX };
}

/** The cells of all topics follow each other in one grid. */
function packed(topics: readonly TopicState[], order: readonly number[], widthPx: number): MapLayout {
  const total = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const contents = order.flatMap((topic): Pick<Cell, "topic" | "partition">[] =>
    total > PARTITION_CELLS_MAX
      ? [{ topic, partition: null }]
      : topics[topic]!.partitions.map((_, partition) => ({ topic, partition })),
  );
  const size = cellSize(contents.length);
  const pitch = pitchOf(size);
  const columns = Math.max(1, Math.floor(widthPx / pitch));
  const cells = contents.map(({ topic, partition }, index) => {
    const [column, row] = [index % columns, Math.floor(index / columns)];
    return { topic, partition, x: EDGE_PX + column * pitch, y: EDGE_PX + row * pitch, size };
  });
  return { cells, labels: [], height: Math.ceil(cells.length / columns) * pitch + 2 * EDGE_PX };
}

export function layoutOf(topics: readonly TopicState[], widthPx: number): MapLayout {
  const order = [...topics.keys()].sort((a, b) => Number(topics[a]!.isInternal) - Number(topics[b]!.isInternal));
  const total = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const arrange = topics.length <= LABELLED_TOPICS_MAX && total <= PARTITION_CELLS_MAX ? labelled : packed;
  return arrange(topics, order, widthPx - 2 * EDGE_PX);
}

export const cellAt = ({ cells }: MapLayout, point: { x: number; y: number }): Cell | undefined =>
  cells.find(({ x, y, size }) => {
    const pitch = pitchOf(size);
    return point.x >= x && point.x < x + pitch && point.y >= y && point.y < y + pitch;
  });

export const labelAt = (
  { labels }: MapLayout,
  point: { x: number; y: number },
): MapLayout["labels"][number] | undefined =>
  labels.find(({ x, y, width }) => point.x >= x && point.x < x + width && point.y >= y && point.y < y + LABEL_PX);
