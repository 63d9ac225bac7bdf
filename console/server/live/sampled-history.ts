import type { ClusterState, Sample } from "../../api/cluster-state.ts";
import { greatestKnown, rounded, sumOfKnown } from "./figures.ts";
import { HISTORY_MS, SAMPLE_INTERVAL_MS } from "./history.ts";

interface Series {
  readonly figure: "rate" | "size" | "lag";
  readonly topic: string;
  /** Of a lag. */
  readonly group: string;
  /** The position of its value in every frame. */
  readonly slot: number;
  lastAtMs: number;
}

/** The values of one round, which stand for the time from `fromMs` to `atMs`. NaN means "not known". */
interface Frame {
  readonly fromMs: number;
  readonly atMs: number;
  readonly values: Float32Array;
}

interface Measurement {
  readonly topics: ClusterState["topics"];
  readonly lags: Iterable<{ readonly group: string; readonly topic: string; readonly lagRecords: number | null }>;
}

const INTERVAL_MS_MIN = 15_000;
const FRAME_BYTES_MAX = 8 * 1024 * 1024;
/** Further series are not recorded. */
const SERIES_MAX = 50_000;
/** In a frame, for a series that did not exist. It differs from an unknown value, which makes a total unknown. */
const ABSENT = -1;

/**
 * The last hour of every topic's rate and size, and of every group's lag on each topic. The sampler may see more than
 * a viewer, so totals are computed for each viewer from the series that it may describe.
 */
export class SampledHistory {
  readonly #series = new Map<string, Series>();
  readonly #freeSlots: number[] = [];
  #frames: Frame[] = [];

  /** The time between two rounds with which an hour fits into the memory limit. */
  get intervalMs(): number {
    const fittingMs = (HISTORY_MS * this.#slotCount * Float32Array.BYTES_PER_ELEMENT) / FRAME_BYTES_MAX;
    return Math.max(INTERVAL_MS_MIN, Math.ceil(fittingMs / SAMPLE_INTERVAL_MS) * SAMPLE_INTERVAL_MS);
  }

  get #slotCount(): number {
    return this.#series.size + this.#freeSlots.length;
  }

  add({ topics, lags }: Measurement, atMs: number): void {
    this.#expire(atMs);
    const previousAtMs = this.#frames.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY;
    const fromMs = atMs - previousAtMs < 2 * this.intervalMs ? previousAtMs : atMs - SAMPLE_INTERVAL_MS;
    const found = new Map<number, number>();
    const record = (name: Pick<Series, "figure" | "topic" | "group">, value: number | null): void => {
      const series = this.#seriesNamed(name);
      if (series === null) return;
      series.lastAtMs = atMs;
      found.set(series.slot, value ?? Number.NaN);
    };
    for (const { name: topic, isInternal, recordsPerSecond, sizeBytes } of topics) {
      if (!isInternal) record({ figure: "rate", topic, group: "" }, recordsPerSecond);
      record({ figure: "size", topic, group: "" }, sizeBytes);
    }
    for (const { group, topic, lagRecords } of lags) record({ figure: "lag", topic, group }, lagRecords);
    const values = new Float32Array(this.#slotCount).fill(ABSENT);
    for (const [slot, value] of found) values[slot] = value;
    this.#frames.push({ fromMs, atMs, values });
    let bytes = 0;
    const excess = this.#frames.findLastIndex((frame) => (bytes += frame.values.byteLength) > FRAME_BYTES_MAX);
    this.#frames.splice(0, excess + 1);
  }

  #seriesNamed(name: Pick<Series, "figure" | "topic" | "group">): Series | null {
    // No topic has a space in its name.
    const key = `${name.figure} ${name.topic} ${name.group}`;
    const known = this.#series.get(key);
    if (known !== undefined || this.#series.size >= SERIES_MAX) return known ?? null;
    const series = { ...name, slot: this.#freeSlots.pop() ?? this.#series.size, lastAtMs: 0 };
    this.#series.set(key, series);
    return series;
  }

  /** A slot is reused only when no frame has a value in it, or one tenant would see another's figures. */
  #expire(nowMs: number): void {
    this.#frames = this.#frames.filter(({ atMs }) => atMs > nowMs - HISTORY_MS && atMs < nowMs);
    const oldestAtMs = this.#frames[0]?.atMs ?? Number.POSITIVE_INFINITY;
    for (const [key, { slot, lastAtMs }] of this.#series) {
      if (lastAtMs >= oldestAtMs) continue;
      this.#series.delete(key);
      this.#freeSlots.push(slot);
      for (const { values } of this.#frames) if (slot < values.length) values[slot] = ABSENT;
    }
  }

  /** Totals over the topics and groups in a viewer's state, and only of the figures that the viewer can read itself. */
  totalsFor({ topics, groups }: Pick<ClusterState, "topics" | "groups">): Sample[] {
    const visibleTopics = new Set(topics.map(({ name }) => name));
    const visibleGroups = new Set(groups.filter((group) => group.topics !== null).map(({ id }) => id));
    const readsSizes = topics.length === 0 || topics.some(({ sizeBytes }) => sizeBytes !== null);
    const visible = this.#series.values().filter(({ topic }) => visibleTopics.has(topic));
    const { rate = [], size = [], lag = [] } = Object.groupBy(visible, ({ figure }) => figure);
    const lagsByGroup = [...Map.groupBy(lag, ({ group }) => group)].filter(([group]) => visibleGroups.has(group));
    return this.#frames.flatMap(({ fromMs, atMs, values }) => {
      const sum = (series: readonly Series[]): number | null => {
        const present = series.map(({ slot }) => values[slot] ?? ABSENT).filter((value) => value !== ABSENT);
        return sumOfKnown(present.map((value) => (Number.isNaN(value) ? null : value)));
      };
      const totals = {
        recordsPerSecond: rounded(sum(rate)),
        sizeBytes: readsSizes ? sum(size) : null,
        greatestLagRecords: greatestKnown(lagsByGroup.map(([, series]) => sum(series))),
      };
      // Repeating a frame at the usual interval lets the browser tell a gap from a longer interval.
      const count = Math.max(1, Math.round((atMs - fromMs) / SAMPLE_INTERVAL_MS));
      return Array.from({ length: count }, (_, index) => {
        return { atMs: atMs - (count - 1 - index) * SAMPLE_INTERVAL_MS, ...totals };
      });
    });
  }
}
