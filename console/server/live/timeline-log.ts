import type { ClusterEvent, EventCause } from "#contract/cluster-events.ts";
import type { EventCursor } from "../../../client/admin/cluster-events.ts";
import { timelineOf } from "../../../client/admin/timeline.ts";
import type { TimelineEntry } from "../../api/cluster-state.ts";
import { TIMELINE_ORDER } from "../../api/cluster-update.ts";
import { keptList } from "./identity.ts";
import { observedTimeline } from "./observed-changes.ts";

type Topics = readonly { readonly name: string }[];

const ENTRIES_MAX = 100;
const EVENTS_MAX = 2000;
/** Topics and partitions in all kept events. */
const WEIGHT_MAX = 200_000;
const BROKER_DOWN: ReadonlySet<string> = new Set<EventCause>([
  "connection-refused",
  "process-replaced",
  "session-timeout",
  "address-changed",
  "disk-failed",
  "shutdown",
]);

/** The newest events within the limits, and at least one. */
function bounded(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  let weight = 0;
  const excess = events.findLastIndex(({ changes }, index) => {
    for (const { partitions } of changes) weight += 1 + partitions.length;
    return events.length - index > EVENTS_MAX || (weight > WEIGHT_MAX && index < events.length - 1);
  });
  return events.slice(excess + 1);
}

/** One viewer's timeline: the events that brokers report, and observed changes while they report none. */
export class TimelineLog {
  #reported: readonly ClusterEvent[] = [];
  #observed: readonly ClusterEvent[] = [];
  #cursor: EventCursor | null = null;
  #entries: readonly TimelineEntry[] = [];

  get cursor(): EventCursor | null {
    return this.#cursor;
  }

  /** Newest first. */
  get entries(): readonly TimelineEntry[] {
    return this.#entries;
  }

  addReported({ events, cursor }: { events: readonly ClusterEvent[]; cursor: EventCursor | null }): void {
    const [first] = events;
    const isContinued = this.#cursor !== null && cursor?.clusterId === this.#cursor.clusterId;
    if (first === undefined && (isContinued || this.#reported.length === 0)) return;
    this.#cursor = cursor;
    this.#reported = bounded(isContinued ? [...this.#reported, ...events] : events);
    // During an upgrade, a new broker reports the events that were only observed at an old broker.
    this.#observed = this.#observed.filter(({ atMs }) => first === undefined || atMs < first.atMs);
    this.#rebuild();
  }

  /**
   * A topic that appears or disappears without an event means that an ACL has changed. The next page then replaces
   * all events, so that the timeline covers exactly the topics that the viewer may describe.
   * @param events  Those that came with the topics of `after`.
   */
  checkVisibility([before, after]: readonly [Topics, Topics], events: readonly ClusterEvent[]): void {
    if (before === after) return;
    const changed = new Set(before.map(({ name }) => name));
    for (const { name } of after) if (!changed.delete(name)) changed.add(name);
    for (const { topic, effect } of events.flatMap(({ changes }) => changes)) {
      if (effect === "created" || effect === "deleted") changed.delete(topic);
    }
    if (changed.size > 0) this.#cursor = null;
  }

  addObserved(events: readonly ClusterEvent[]): void {
    if (events.length === 0) return;
    this.#observed = bounded([...this.#observed, ...events]);
    this.#rebuild();
  }

  /** When the controller last lost this broker; null if no kept event says so. */
  downAtMs(broker: number): number | null {
    const event = this.#reported.findLast(({ cause, brokers }) => BROKER_DOWN.has(cause) && brokers.includes(broker));
    return event?.atMs ?? null;
  }

  #rebuild(): void {
    const known = new Map(this.#entries.map((entry) => [entry.id, entry]));
    const entries = [...timelineOf(this.#reported), ...observedTimeline(this.#observed)]
      .sort(TIMELINE_ORDER.compare)
      .slice(0, ENTRIES_MAX)
      .map((entry) => {
        const old = known.get(entry.id);
        return old?.effect === entry.effect && old.partitions.length === entry.partitions.length ? old : entry;
      });
    this.#entries = keptList(this.#entries, entries);
  }
}
