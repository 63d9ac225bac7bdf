import type { Figures } from "../figures/context.ts";
import type { WarmUp } from "../measurement/warm-up.ts";

interface Headline {
  readonly name: string;
  readonly unit: string;
  readonly better: "more" | "less";
}

const less = (name: string, unit: string): Headline => ({ name, unit, better: "less" });
const more = (name: string, unit: string): Headline => ({ name, unit, better: "more" });

/** The headline figures, in the order of the table. Losses belong here as much as wins. */
export const HEADLINES = {
  produceJava: more("produce per broker CPU-second, Java client", "MB"),
  produceLibrdkafka: more("produce per broker CPU-second, librdkafka", "MB"),
  produceCold: more("produce per broker CPU-second, Java client, cold", "MB"),
  throughputJava: more("maximum produce throughput, Java client", "MB/s"),
  throughputLibrdkafka: more("maximum produce throughput, librdkafka", "MB/s"),
  latency: less("end-to-end p99 latency at 2,000 records/s", "ms"),
  backlog: more("backlog read per leader CPU-second", "MB"),
  compaction: less("time to compact 1 GB under produce load", "s"),
  failoverKill: less("failover time after kill -9 of a leader, cold", "ms"),
  failoverPause: less("failover time after SIGSTOP of a leader, cold", "ms"),
  startup: less("startup of three brokers, until the first acknowledged record", "ms"),
  memoryIdle: less("resident memory per broker, idle, cold", "MB"),
  memoryLoaded: less("resident memory per broker, under produce load", "MB"),
  memoryConnections: less("broker memory added by 10,000 idle connections, cold", "MB"),
} as const;

export type HeadlineId = keyof typeof HEADLINES;

/** The JSON file of a run. Table and chart derive from it alone. */
export interface Result {
  /** True if the rounds were too short to mean anything. */
  readonly isSmokeTest: boolean;
  /** False while the run lasts, and if it was interrupted. */
  isFinished: boolean;
  readonly command: string;
  readonly date: string;
  readonly commit: string;
  readonly setup: string;
  /** Whether free memory was pinned, in words. */
  readonly memory: string;
  seconds: number;
  /** The value of every measured round. */
  readonly figures: Partial<Record<HeadlineId, Figures>>;
  /** The workload on which the systems were warmed up for a figure; cold figures have none. */
  readonly workloads: Partial<Record<HeadlineId, string>>;
  readonly warmUps: WarmUp[];
  readonly failures: { readonly stage: string; readonly error: string }[];
}
