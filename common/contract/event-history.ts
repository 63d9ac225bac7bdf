import type { ClusterEvent, EventPosition, TopicChange } from "./cluster-events.ts";

/** The controller omits the changes of an event that exceed this size. */
export const EVENT_BYTES_MAX = 2 * 1024 * 1024;

const EVENT_BYTES = 256;
const CHANGE_BYTES = 128;
const NUMBER_BYTES = 8;

/** Estimates the heap that a change needs. Its JSON text is shorter. */
export const changeBytes = ({ topic, partitions }: TopicChange): number =>
  CHANGE_BYTES + topic.length + NUMBER_BYTES * partitions.length;

export const eventBytes = ({ brokers, changes }: ClusterEvent): number =>
  changes.reduce((sum, change) => sum + changeBytes(change), EVENT_BYTES + NUMBER_BYTES * brokers.length);

const isAfter = (a: EventPosition, b: EventPosition): boolean =>
  a.controllerEpoch === b.controllerEpoch ? a.atMs > b.atMs : a.controllerEpoch > b.controllerEpoch;

/** The most recent events, in order. They take at most `keptBytes` of memory, plus the size of the oldest event. */
export class EventHistory {
  readonly #keptBytes: number;
  readonly #entries: { readonly event: ClusterEvent; readonly sizeBytes: number }[] = [];
  #sizeBytes = 0;

  /** @param keptBytes  > 0. */
  constructor(keptBytes: number) {
    this.#keptBytes = keptBytes;
  }

  /** Ignores an event that is not after the newest one: the controller repeats events when a broker reconnects. */
  add(event: ClusterEvent): void {
    const entries = this.#entries;
    const newest = entries.at(-1);
    if (newest !== undefined && !isAfter(event, newest.event)) return;
    const sizeBytes = eventBytes(event);
    entries.push({ event, sizeBytes });
    this.#sizeBytes += sizeBytes;
    while (this.#sizeBytes - entries[0]!.sizeBytes >= this.#keptBytes) this.#sizeBytes -= entries.shift()!.sizeBytes;
  }

  /** The events after a position, or with null all; oldest first. */
  after(position: EventPosition | null): ClusterEvent[] {
    const known = position === null ? -1 : this.#entries.findLastIndex(({ event }) => !isAfter(event, position));
    return this.#entries.slice(known + 1).map(({ event }) => event);
  }
}
