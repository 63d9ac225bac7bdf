import { signal } from "@preact/signals";
import type { RefObject, VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { ClusterState, TimelineEntry, TopicState } from "../../../api/cluster-state.ts";
import { counted } from "../../../api/format.ts";
import { shownHealth, worstHealth } from "../../../api/shown-health.ts";
import { navigate } from "../../lib/location.ts";
import { paths } from "../../lib/paths.ts";
import { theme } from "../../lib/preferences.ts";
import { HealthBadge, Name } from "../../ui/values.tsx";
import { drawMap, type MapScene } from "./map-drawing.ts";
import { type Cell, cellAt, labelAt, layoutOf } from "./map-layout.ts";

/** What the user points at: the map then fades all other partitions. */
export const pointedAt = signal<{ readonly leader: number } | Pick<TimelineEntry, "partitions"> | null>(null);

/** The event handlers of an element that stands for some partitions. */
export function pointingAt(target: NonNullable<typeof pointedAt.value>): Record<string, () => void> {
  const [enter, leave] = [() => void (pointedAt.value = target), () => void (pointedAt.value = null)];
  return { onPointerEnter: enter, onPointerLeave: leave, onFocus: enter, onBlur: leave };
}

const OUTLINE_MS = 1500;

function markerOf(topics: readonly TopicState[], target: typeof pointedAt.value): MapScene["isMarked"] {
  if (target === null) return null;
  if ("leader" in target) {
    return ({ topic, partition }) => {
      const { partitions } = topics[topic]!;
      return (partition === null ? partitions : [partitions[partition]]).some((one) => one?.leader === target.leader);
    };
  }
  const byTopic = new Map(target.partitions.map(({ topic, partitions }) => [topic, new Set(partitions)]));
  return ({ topic, partition }) => {
    const marked = byTopic.get(topics[topic]!.name);
    return marked !== undefined && (partition === null || marked.has(partition));
  };
}

/** Returns the same array until partitions change, so that new rates and sizes do not redraw the map. */
function useDrawnTopics(topics: readonly TopicState[]): readonly TopicState[] {
  const drawn = useRef(topics);
  const isSame = ({ name, partitions }: TopicState, index: number): boolean =>
    drawn.current[index]?.name === name && drawn.current[index].partitions === partitions;
  return useMemo(() => {
    if (topics.length !== drawn.current.length || !topics.every(isSame)) drawn.current = topics;
    return drawn.current;
  }, [topics]);
}

/** The partitions whose leader has just changed, by topic. */
function useNewLeaders(topics: readonly TopicState[]): ReadonlyMap<string, ReadonlySet<number>> {
  const previous = useRef(topics);
  const [changed, setChanged] = useState(new Map<string, Set<number>>());
  useEffect(() => {
    const before = new Map(previous.current.map(({ name, partitions }) => [name, partitions]));
    previous.current = topics;
    const found = new Map<string, Set<number>>();
    for (const { name, partitions } of topics) {
      const old = before.get(name) ?? partitions;
      if (old === partitions) continue;
      const moved = partitions.flatMap(({ leader }, index) =>
        (old[index]?.leader ?? leader) === leader ? [] : [index],
      );
      if (moved.length > 0) found.set(name, new Set(moved));
    }
    if (found.size > 0) setChanged(found);
  }, [topics]);
  useEffect(() => {
    if (changed.size === 0) return undefined;
    const timer = setTimeout(() => setChanged(new Map()), OUTLINE_MS);
    return () => clearTimeout(timer);
  }, [changed]);
  return changed;
}

/** The width of an element. The component is also rendered again when the system's theme changes. */
function useSurface(element: RefObject<HTMLElement | null>): { widthPx: number; isSystemDark: boolean } {
  const [dark] = useState(() => matchMedia("(prefers-color-scheme: dark)"));
  const [surface, setSurface] = useState({ widthPx: 0, isSystemDark: dark.matches });
  useLayoutEffect(() => {
    const update = (): void => setSurface({ widthPx: element.current?.clientWidth ?? 0, isSystemDark: dark.matches });
    const observer = new ResizeObserver(update);
    observer.observe(element.current!);
    dark.addEventListener("change", update);
    update();
    return () => {
      observer.disconnect();
      dark.removeEventListener("change", update);
    };
  }, []);
  return surface;
}

function Tooltip({ cell, topic, widthPx }: { cell: Cell; topic: TopicState; widthPx: number }): VNode {
  const partition = cell.partition === null ? undefined : topic.partitions[cell.partition];
  const side = cell.x < widthPx / 2 ? { left: `${cell.x}px` } : { right: `${widthPx - cell.x - cell.size}px` };
  return (
    <div class="map-tooltip" style={{ top: `${cell.y + cell.size + 6}px`, ...side }}>
      <strong>
        <Name text={partition === undefined ? topic.name : `${topic.name}-${cell.partition}`} />
      </strong>
      <HealthBadge health={partition === undefined ? worstHealth(topic) : shownHealth(partition)} />
      {partition === undefined ? (
        counted(topic.partitions.length, "partition")
      ) : (
        <>
          <span>{partition.leader < 0 ? "No leader" : `Leader ${partition.leader}`}</span>
          <span>
            Replicas {partition.replicas.join(", ")} · ISR {partition.isr.join(", ") || "empty"}
          </span>
          {(partition.damaged?.length ?? 0) > 0 && <span>Damaged on {partition.damaged?.join(", ")}</span>}
        </>
      )}
    </div>
  );
}

export function PartitionMap({ state, label }: { state: ClusterState; label: string }): VNode {
  const topics = useDrawnTopics(state.topics);
  const { brokers } = state;
  const [frame, canvas] = [useRef<HTMLDivElement | null>(null), useRef<HTMLCanvasElement | null>(null)];
  const { widthPx, isSystemDark } = useSurface(frame);
  const layout = useMemo(() => layoutOf(topics, widthPx), [topics, widthPx]);
  const [point, setPoint] = useState<{ x: number; y: number } | null>(null);
  const hovered = point === null ? undefined : cellAt(layout, point);
  const isOverLink = point !== null && (hovered ?? labelAt(layout, point)) !== undefined;
  const newLeaders = useNewLeaders(topics);
  const target = pointedAt.value;
  useEffect(() => () => void (pointedAt.value = null), []);
  useLayoutEffect(() => {
    if (widthPx === 0) return;
    const isOutlined = ({ topic, partition }: Cell): boolean =>
      newLeaders.size > 0 && (newLeaders.get(topics[topic]!.name)?.has(partition ?? -1) ?? false);
    drawMap(canvas.current!, { layout, widthPx, topics, brokers, isMarked: markerOf(topics, target), isOutlined });
  }, [layout, brokers.map(({ id }) => id).join(), target, newLeaders, isSystemDark, theme.value]);
  const open = ({ offsetX: x, offsetY: y }: MouseEvent): void => {
    const [cell, label] = [cellAt(layout, { x, y }), labelAt(layout, { x, y })];
    if (cell !== undefined) navigate(paths.topic(topics[cell.topic]!.name, "partitions"));
    else if (label !== undefined) navigate(paths.topic(topics[label.topic]!.name));
  };
  return (
    <div ref={frame} class="map">
      <canvas
        ref={canvas}
        role="img"
        aria-label={label}
        style={{ height: `${widthPx === 0 ? 0 : layout.height}px`, cursor: isOverLink ? "pointer" : "auto" }}
        onPointerMove={({ offsetX: x, offsetY: y }) => setPoint({ x, y })}
        onPointerLeave={() => setPoint(null)}
        onClick={open}
      />
      {hovered !== undefined && <Tooltip cell={hovered} topic={topics[hovered.topic]!} widthPx={widthPx} />}
    </div>
  );
}
