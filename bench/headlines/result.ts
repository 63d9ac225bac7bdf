import type { Figures } from "../figures/context.ts";
import type { Disturbance } from "../measurement/disturbance.ts";
import type { WarmUp } from "../measurement/warm-up.ts";
import type { Row } from "../report/report.ts";
import type { RunDescription } from "../report/run.ts";

type Figure = Pick<Row, "group" | "figure" | "unit" | "better">;

const subject = (group: Row["group"]) => ({
  less: (figure: string, unit: string): Figure => ({ group, figure, unit, better: "less" }),
  more: (figure: string, unit: string): Figure => ({ group, figure, unit, better: "more" }),
});
const produce = subject("Produce");
const consume = subject("Consume");
const backlogs = subject("Backlogs and compaction");
const failover = subject("Failover and startup");
const memory = subject("Memory");

/** The headline figures, in the order of their tables. Losses belong here as much as wins. */
export const HEADLINES = {
  produceJava: produce.more("batched produce, Java client: per broker CPU-second", "MB"),
  throughputJava: produce.more("batched produce, Java client: maximum throughput", "MB/s"),
  produceLibrdkafka: produce.more("batched produce, librdkafka: per broker CPU-second", "MB"),
  throughputLibrdkafka: produce.more("batched produce, librdkafka: maximum throughput", "MB/s"),
  compaction: backlogs.less("time to compact 1 GB under produce load", "s"),
  compactionCpu: backlogs.less("broker CPU time to compact 1 GB, including the produce load", "s"),
  produceCold: produce.more("batched produce, Java client: per broker CPU-second, cold", "MB"),
  latency: consume.less("end-to-end p99 latency at 2,000 records/s", "ms"),
  backlog: backlogs.more("backlog read per leader CPU-second", "MB"),
  failoverKill: failover.less("failover time after kill -9 of a leader, cold", "ms"),
  failoverPause: failover.less("failover time after SIGSTOP of a leader, cold", "ms"),
  startup: failover.less("startup of three brokers, until the first acknowledged record", "ms"),
  memoryLoaded: memory.less("resident memory per broker, under produce load", "MB"),
  packagedIdle: memory.less("resident memory of a single packaged broker, idle, cold", "MB"),
  packagedConnections: memory.less("memory added to a single packaged broker by 10,000 idle connections, cold", "MB"),
} as const;

/** The headline figures, and all others. */
export const FIGURES = {
  ...HEADLINES,
  produceFloor: produce.more("produce per broker CPU-second, relative to the C baseline", "×"),
  produceSmall: produce.more("produce 100 B records, per broker CPU-second", "k records"),
  produceLz4: produce.more("produce with lz4, per broker CPU-second", "MB"),
  produceTls: produce.more("produce over TLS, per broker CPU-second", "MB"),
  produceSingle: produce.more("one record at a time, per broker CPU-second", "records"),
  singleLatency: produce.less("one record at a time, p50 latency", "ms"),
  singleLatencyFloor: produce.less("one record at a time, p50 latency, relative to the C baseline", "×"),
  tail: consume.more("10 consumers at the tail of up to 5,000 records/s, per broker CPU-second", "MB"),
  oldBacklogCached: backlogs.more(
    "old backlog read without evicting it from the page cache, per leader CPU-second",
    "MB",
  ),
  oldBacklogEvicted: backlogs.more("old backlog read from disk, per leader CPU-second", "MB"),
  catchUp: backlogs.more("a follower catches up, per broker CPU-second", "MB"),
  partitionsStop: failover.less("clean shutdown with new records in 10,000 partitions, cold", "s"),
  partitionsStart: failover.less("startup with 10,000 partitions after a clean shutdown", "s"),
} as const;

export type FigureId = keyof typeof FIGURES;

export interface Measurements {
  /** The value of every round that counts. */
  readonly figures: Partial<Record<FigureId, Figures>>;
  /** The workload on which the systems were warmed up for a figure; cold figures have none. */
  readonly workloads: Partial<Record<FigureId, string>>;
  readonly warmUps: WarmUp[];
  readonly disturbances?: Disturbance[];
}

export const noMeasurements = (): Required<Measurements> => ({
  figures: {},
  workloads: {},
  warmUps: [],
  disturbances: [],
});

/** The JSON file of a run. The tables derive from it alone. */
export interface Result extends Measurements, RunDescription {
  /** True if the rounds were too short to mean anything. */
  readonly isSmokeTest: boolean;
  /** True if the run includes the stages of `make bench-aims`. */
  readonly hasAims?: boolean;
  /** True if it includes only those stages. */
  readonly omitsHeadlines?: boolean;
  /** True if it has fewer stages and rounds. */
  readonly isShort?: boolean;
  /** The stages that the run still lacks. */
  omittedStages?: string[];
  readonly command: string;
  /** Whether free memory was pinned, in words. */
  readonly memory: string;
  seconds: number;
  /** The stages that repeat a produce workload on another pair of clusters. */
  readonly otherPairs?: Measurements[];
  /** The stages that have ended without a failure. */
  readonly stages?: string[];
  readonly failures: { readonly stage: string; readonly error: string }[];
}
