/* The workloads of make bench-synced. Each gets a new cluster, in which every topic is synced. */
import { existsSync } from "node:fs";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { untilEachEnds } from "../../test/harness/protocol/every-partition.ts";
import { end, makeTopic, type Running, until } from "../../test/harness/systems/system.ts";
import { Driver, PARTITIONS } from "../capacity/driver.ts";
import { driverProgram } from "../capacity/driver-build.ts";
import { gapAfter } from "../figures/failover.ts";
import type { SlowVolume } from "../slow-disk/slow-volume.ts";
import { nodeLoad } from "../workloads/node-load.ts";
import { timedProduceToNewTopic } from "../workloads/timed-produce.ts";
import { isWalFull } from "./full-wal.ts";

const RECORD_BYTES = 1024;
const WARM_UP_MS = 3000;
const MANY = "many";
/** 0.6.0 carries this rate with 3,000 IOPS. */
const FAILOVER_RATE = 500;
/** The probe strikes after about 3 s. */
const FAILOVER_LOAD_MS = 10_000;
/** Gives every partition the same number of records, and about 2 % of a WAL. */
const FILL_STEP = { rate: 8000, durationMs: 250 } as const;
const FILL_STEPS_MAX = 500;

export interface Subject {
  readonly running: Running;
  readonly volumes: readonly SlowVolume[];
  readonly windowMs: number;
  readonly isBase: boolean;
}

/** By a name that ends with the unit. */
export type Figures = Readonly<Record<string, number>>;

export interface Part {
  readonly brokers: number;
  measure(subject: Subject): Promise<Figures>;
}

async function batches({ running, windowMs }: Subject): Promise<Figures> {
  const load = { topic: "batches", recordBytes: RECORD_BYTES, batchBytes: 128 * 1024, lingerMs: 0, producers: 1 };
  await makeTopic(running.brokers[0]!, { name: load.topic, partitions: 6 });
  const { records, seconds } = await nodeLoad(running, load, { warmUpMs: WARM_UP_MS, windowMs });
  return { "MB/s": (records * RECORD_BYTES) / seconds / 1e6 };
}

async function single({ running, windowMs }: Subject): Promise<Figures> {
  const load = { records: 1, inFlight: 1 };
  await timedProduceToNewTopic(running, { ...load, topic: "warm-up", windowMs: WARM_UP_MS });
  const { p50, p99, recordsPerCpuSecond } = await timedProduceToNewTopic(running, {
    ...load,
    topic: "single",
    windowMs,
  });
  return { "p50, ms": p50, "p99, ms": p99, "records per CPU-second": recordsPerCpuSecond };
}

async function manyPartitions(running: Running): Promise<Driver> {
  await makeTopic(running.brokers[0]!, { name: MANY, partitions: PARTITIONS, replicas: running.brokers.length });
  return new Driver(await driverProgram("franz-go"), running, MANY);
}

async function failover({ running }: Subject): Promise<Figures> {
  using driver = await manyPartitions(running);
  // This load also creates the WALs.
  await driver.round({ rate: 2000, durationMs: WARM_UP_MS });
  const load = driver.round({ rate: FAILOVER_RATE, durationMs: FAILOVER_LOAD_MS });
  const [gapMs, groups] = await Promise.all([gapAfter(running, "SIGKILL"), load]);
  const highestMs = Math.max(...groups.flatMap((group) => [...group])) / 1000;
  return { "longest pause of the probe, ms": gapMs, "highest latency of the load, ms": highestMs };
}

/** This checkout is measured first, so that the base can get as many records. */
let stepsToFill = 0;

async function fill({ running, volumes, isBase }: Subject): Promise<number> {
  using driver = await manyPartitions(running);
  let [steps, records] = [0, 0];
  for (; isBase ? steps < stepsToFill : !isWalFull(volumes[0]!); steps++) {
    if (steps === FILL_STEPS_MAX) throw new Error("the load did not fill a WAL");
    records += (await driver.round(FILL_STEP))[0]!.length;
  }
  stepsToFill = steps;
  return records;
}

async function powerLoss(subject: Subject): Promise<Figures> {
  const { running, volumes } = subject;
  const records = await fill(subject);
  const broker = running.brokers[0]!;
  process.kill(broker.pid, "SIGKILL");
  await end([broker.pid], 0);
  // The last threads of a killed process can still have open files.
  await until("the exit of the broker", () => !existsSync(`/proc/${broker.pid}`), { limitMs: 60_000 });
  volumes[0]!.remount();
  const startMs = nowMs();
  await running.revive!();
  await untilEachEnds(broker, { topics: [MANY], partitions: PARTITIONS, end: records / PARTITIONS });
  return { "startup, ms": nowMs() - startMs, records };
}

export const PARTS: Readonly<Record<string, Part>> = {
  batches: { brokers: 3, measure: batches },
  single: { brokers: 3, measure: single },
  failover: { brokers: 3, measure: failover },
  "power-loss": { brokers: 1, measure: powerLoss },
};
