import { type PartialSum, partialSum } from "#base/partial-sum.ts";
import type { ClusterState, Sample } from "../../api/cluster-state.ts";
import { greatestOf, partOf } from "./figures.ts";
import { HISTORY_MS, SAMPLE_INTERVAL_MS, sampleFrom } from "./history.ts";

interface SeriesName {
  readonly figure: "rate" | "size" | "lag";
  readonly topic: string;
  /** Of a lag. */
  readonly group: string;
}

interface Series extends SeriesName {
  /** The position of its value in every frame. */
  readonly slot: number;
  lastAtMs: number;
}

/** The values of one round, which stand for the time from `fromMs` to `atMs`. */
interface Frame {
  readonly fromMs: number;
  readonly atMs: number;
  /** A value with unknown parts is stored as `UNKNOWN` minus its known part. */
  readonly values: Float32Array;
  /** Some series were not recorded. */
  readonly isPartial: boolean;
}

interface Measurement {
  readonly topics: ClusterState["topics"];
  readonly lags: Iterable<{ readonly group: string; readonly topic: string; readonly lag: PartialSum }>;
}

const INTERVAL_MS_MIN = 15_000;
const FRAME_BYTES_MAX = 8 * 1024 * 1024;
/** Further series are not recorded. */
const SERIES_MAX = 50_000;
/** In a frame, for a series that did not exist. It differs from an unknown value, which makes a total partial. */
const ABSENT = -1;
const UNKNOWN = -2;

/** No topic has a space in its name. */
const keyOf = ({ figure, topic, group }: SeriesName): string => `${figure} ${topic} ${group}`;

/** It runs for each group in each frame, so it allocates nothing for a slot. */
function sumIn({ values, isPartial }: Frame, slots: readonly (number | undefined)[]): PartialSum {
  let [sum, hasUnknown] = [0, false];
  for (const slot of slots) {
    const value = slot === undefined ? ABSENT : (values[slot] ?? ABSENT);
    if (value === ABSENT && isPartial) return partOf(null);
    hasUnknown ||= value <= UNKNOWN;
    if (value !== ABSENT) sum += value >= 0 ? value : UNKNOWN - value;
  }
  return partialSum(sum, hasUnknown);
}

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
    let isPartial = false;
    const record = (name: SeriesName, figure: PartialSum): void => {
      const series = this.#seriesNamed(name);
      isPartial ||= series === null;
      if (series === null) return;
      series.lastAtMs = atMs;
      found.set(series.slot, figure.isPartial ? UNKNOWN - (figure.value ?? 0) : figure.value!);
    };
    for (const { name: topic, isInternal, recordsPerSecond, isRatePartial, sizeBytes } of topics) {
      if (!isInternal) record({ figure: "rate", topic, group: "" }, partOf(recordsPerSecond, isRatePartial));
      record({ figure: "size", topic, group: "" }, partOf(sizeBytes));
    }
    for (const { group, topic, lag } of lags) record({ figure: "lag", topic, group }, lag);
    const values = new Float32Array(this.#slotCount).fill(ABSENT);
    for (const [slot, value] of found) values[slot] = value;
    this.#frames.push({ fromMs, atMs, values, isPartial });
    let bytes = 0;
    const excess = this.#frames.findLastIndex((frame) => (bytes += frame.values.byteLength) > FRAME_BYTES_MAX);
    this.#frames.splice(0, excess + 1);
  }

  #seriesNamed(name: SeriesName): Series | null {
    const key = keyOf(name);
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
  totalsFor({ topics, groups }: Pick<ClusterState, "topics" | "groups">, afterMs = -1): Sample[] {
    const frames = this.#frames.filter(({ atMs }) => atMs > afterMs);
    if (frames.length === 0) return [];
    const slotOf = (name: SeriesName): number | undefined => this.#series.get(keyOf(name))?.slot;
    const external = topics.filter(({ isInternal }) => !isInternal);
    const rates = external.map(({ name: topic }) => slotOf({ figure: "rate", topic, group: "" }));
    const sizes = topics.map(({ name: topic }) => slotOf({ figure: "size", topic, group: "" }));
    const lags = groups.flatMap(({ id: group, topics: names }) =>
      names === null ? [] : [names.map((topic) => slotOf({ figure: "lag", topic, group }))],
    );
    const readsSizes = topics.length === 0 || topics.some(({ sizeBytes }) => sizeBytes !== null);
    return frames.flatMap((frame) => {
      const { fromMs, atMs } = frame;
      const totals = {
        recordsPerSecond: sumIn(frame, rates),
        sizeBytes: readsSizes ? sumIn(frame, sizes) : partOf(null),
        greatestLagRecords: greatestOf(lags.map((slots) => sumIn(frame, slots))),
      };
      // Repeating a frame at the usual interval lets the browser tell a gap from a longer interval.
      const count = Math.max(1, Math.round((atMs - fromMs) / SAMPLE_INTERVAL_MS));
      return Array.from({ length: count }, (_, index) => {
        return sampleFrom(totals, atMs - (count - 1 - index) * SAMPLE_INTERVAL_MS);
      });
    });
  }
}
