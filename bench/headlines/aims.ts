/* The project's performance aims. */
import { ratioOf, type Row } from "../report/report.ts";
import type { FigureId } from "./result.ts";

/** A minimum if more of the figure is better, otherwise a maximum. */
export interface Aim {
  readonly limit: number;
  /** Whether the limit applies to Tidemark's median divided by Kafka's, or to Tidemark's median itself. */
  readonly isRelative: boolean;
}

const timesKafka = (limit: number): Aim => ({ limit, isRelative: true });
const absolute = (limit: number): Aim => ({ limit, isRelative: false });

/** In the order of the table. A figure with `null` is shown for comparison. */
export const AIMS: Readonly<Partial<Record<FigureId, Aim | null>>> = {
  mixLibrdkafkaCpu: timesKafka(0.4),
  mixLibrdkafkaP99: timesKafka(1),
  produceJava: timesKafka(2.3),
  produceLibrdkafka: timesKafka(2.8),
  produceFloor: absolute(0.55),
  produceSmall: timesKafka(2.5),
  produceLz4: timesKafka(2.5),
  produceTls: timesKafka(2.5),
  produceSingle: timesKafka(2.5),
  singleLatency: null,
  singleLatencyFloor: absolute(1.5),
  tail: timesKafka(2),
  backlog: timesKafka(1.3),
  oldBacklogCached: timesKafka(1),
  oldBacklogEvicted: timesKafka(1),
  catchUp: timesKafka(1.3),
  compactionCpu: timesKafka(1),
  compaction: timesKafka(1.2),
  compactionLatency: absolute(1.5),
  packagedIdle: absolute(70),
  packagedConnections: absolute(30),
  partitionsStop: absolute(10),
  partitionsStart: absolute(1),
};

/** The aim and whether the medians meet it, in Markdown. */
export function verdictOf({ limit, isRelative }: Aim, row: Row): string {
  const aim = `${row.better === "more" ? "≥" : "≤"} ${limit} ${isRelative ? "× Kafka" : row.unit}`;
  const value = isRelative ? ratioOf(row) : row.tidemark?.median;
  if (value === undefined) return `${aim}: **not measured**`;
  const isMet = row.better === "more" ? value >= limit : value <= limit;
  return `${aim}: ${isMet ? "met" : "**missed**"}`;
}
