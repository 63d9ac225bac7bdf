import type { Figures } from "../figures/context.ts";
import { MIX_RATE } from "../figures/mix.ts";
import type { Disturbance } from "../measurement/disturbance.ts";
import type { WarmUp } from "../measurement/warm-up.ts";

interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly better: "more" | "less";
}

const less = (name: string, unit: string): Figure => ({ name, unit, better: "less" });
const more = (name: string, unit: string): Figure => ({ name, unit, better: "more" });

export const MIX_VARIANTS = {
  mixLibrdkafka: "mix, librdkafka",
  mixJava: "mix, Java clients",
  mixTlsLibrdkafka: "mix with TLS and SCRAM, librdkafka",
  mixTlsJava: "mix with TLS and SCRAM, Java clients",
} as const;

export type MixVariant = keyof typeof MIX_VARIANTS;

const mixFigures = <Variant extends MixVariant>(variant: Variant) =>
  ({
    [`${variant}Cpu`]: less(`${MIX_VARIANTS[variant]}: broker CPU time per record at ${MIX_RATE} records/s`, "µs"),
    [`${variant}P50`]: less(`${MIX_VARIANTS[variant]}: end-to-end p50`, "ms"),
    [`${variant}P99`]: less(`${MIX_VARIANTS[variant]}: end-to-end p99`, "ms"),
  }) as Record<`${Variant}${"Cpu" | "P50" | "P99"}`, Figure>;

/** The headline figures that `--produce` measures, in the order of their table. */
export const PRODUCE = {
  produceJava: more("batched produce, Java client: per broker CPU-second", "MB"),
  throughputJava: more("batched produce, Java client: maximum throughput", "MB/s"),
  produceLibrdkafka: more("batched produce, librdkafka: per broker CPU-second", "MB"),
  throughputLibrdkafka: more("batched produce, librdkafka: maximum throughput", "MB/s"),
  compaction: less("time to compact 1 GB under produce load", "s"),
  compactionCpu: less("broker CPU time to compact 1 GB, including the produce load", "s"),
  ...mixFigures("mixLibrdkafka"),
  mixRate: more("mix, librdkafka: highest rate with p99 under 100 ms", "records/s"),
  ...mixFigures("mixJava"),
  ...mixFigures("mixTlsLibrdkafka"),
  ...mixFigures("mixTlsJava"),
} as const;

/** All headline figures, in the order of the tables. Losses belong here as much as wins. */
export const HEADLINES = {
  ...PRODUCE,
  produceCold: more("batched produce, Java client: per broker CPU-second, cold", "MB"),
  latency: less("end-to-end p99 latency at 2,000 records/s", "ms"),
  backlog: more("backlog read per leader CPU-second", "MB"),
  failoverKill: less("failover time after kill -9 of a leader, cold", "ms"),
  failoverPause: less("failover time after SIGSTOP of a leader, cold", "ms"),
  startup: less("startup of three brokers, until the first acknowledged record", "ms"),
  memoryLoaded: less("resident memory per broker, under produce load", "MB"),
} as const;

/** The headline figures, and all others. */
export const FIGURES = {
  ...HEADLINES,
  memoryIdle: less("resident memory per broker, idle, cold", "MB"),
  memoryConnections: less("broker memory added by 10,000 idle connections, cold", "MB"),
  produceFloor: more("produce per broker CPU-second, relative to the C baseline", "×"),
  produceSmall: more("produce 100 B records, per broker CPU-second", "k records"),
  produceLz4: more("produce with lz4, per broker CPU-second", "MB"),
  produceTls: more("produce over TLS, per broker CPU-second", "MB"),
  produceSingle: more("one record at a time, per broker CPU-second", "records"),
  singleLatency: less("one record at a time, p50 latency", "ms"),
  singleLatencyFloor: less("one record at a time, p50 latency, relative to the C baseline", "×"),
  tail: more("10 consumers at the tail of up to 5,000 records/s, per broker CPU-second", "MB"),
  oldBacklogCached: more("old backlog read without evicting it from the page cache, per leader CPU-second", "MB"),
  oldBacklogEvicted: more("old backlog read from disk, per leader CPU-second", "MB"),
  catchUp: more("a follower catches up, per broker CPU-second", "MB"),
  compactionLatency: less("produce p99 latency during compaction, relative to before", "×"),
  packagedIdle: less("resident memory of a single packaged broker, idle, cold", "MB"),
  packagedConnections: less("memory added to a single packaged broker by 10,000 idle connections, cold", "MB"),
  partitionsStop: less("clean shutdown with new records in 10,000 partitions, cold", "s"),
  partitionsStart: less("startup with 10,000 partitions after a clean shutdown", "s"),
} as const;

export type FigureId = keyof typeof FIGURES;

/**
 * False for figures that only the console shows. The page has the memory of a single broker instead, the latency during
 * compaction supports no conclusion, and the mix's latencies and highest rate mostly measure waits for a CPU.
 */
export const isPublished = (id: FigureId): boolean =>
  id.startsWith("mix") ? id.endsWith("Cpu") : !["memoryIdle", "memoryConnections", "compactionLatency"].includes(id);

/** A measured round in which a system did not keep up with the offered rate. */
export interface Overload {
  readonly workload: string;
  readonly system: string;
}

export interface Measurements {
  /** The value of every round that counts. */
  readonly figures: Partial<Record<FigureId, Figures>>;
  /** The workload on which the systems were warmed up for a figure; cold figures have none. */
  readonly workloads: Partial<Record<FigureId, string>>;
  readonly warmUps: WarmUp[];
  readonly disturbances?: Disturbance[];
  readonly overloads?: Overload[];
}

export const noMeasurements = (): Required<Measurements> => ({
  figures: {},
  workloads: {},
  warmUps: [],
  disturbances: [],
  overloads: [],
});

/** The JSON file of a run. Table and chart derive from it alone. */
export interface Result extends Measurements {
  /** True if the rounds were too short to mean anything. */
  readonly isSmokeTest: boolean;
  /** True if the run includes the stages of `make bench-aims`. */
  readonly hasAims?: boolean;
  /** True if it includes only those stages. */
  readonly omitsHeadlines?: boolean;
  /** True if it includes only the mix and batched produce. */
  readonly isProduceOnly?: boolean;
  /** The stages that the run still lacks. */
  omittedStages?: string[];
  readonly command: string;
  readonly date: string;
  readonly commit: string;
  readonly setup: string;
  /** Whether free memory was pinned, in words. */
  readonly memory: string;
  seconds: number;
  /** The stages that repeat a produce workload on another pair of clusters. */
  readonly otherPairs?: Measurements[];
  /** The stages that have ended without a failure. */
  readonly stages?: string[];
  readonly failures: { readonly stage: string; readonly error: string }[];
}
