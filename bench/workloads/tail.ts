import { javaArguments } from "../../test/harness/systems/jars.ts";
import { flagsOf, javaSource } from "./load.ts";
import { recordsIn } from "../../test/harness/protocol/log-ends.ts";
import { cpuSeconds, idleSeconds, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { bootstrapOf, type Running, until } from "../../test/harness/systems/system.ts";
import { Talker } from "./talker.ts";

/** A steady produce and who reads it as it comes. */
export interface TailLoad {
  readonly topic: string;
  readonly partitions: number;
  readonly recordBytes: number;
  /** Records a second. */
  readonly rate: number;
  /** Each in a group of its own, reading everything. */
  readonly consumers: number;
  readonly warmUpMs: number;
  readonly windowMs: number;
}

/** What the brokers used, in parts of a core, and what was read meanwhile. */
export interface TailWindow {
  readonly withConsumersCores: number;
  readonly consumedBytesPerSecond: number;
  /** Cores that had nothing to do while the consumers read. */
  readonly idleCores: number;
}

/** So much of what is produced has to be read meanwhile, or it was not the tail that was read. */
const LEAST_PART = 0.9;

let runs = 0;

/** ProducerPerformance at a steady rate, until it is killed. */
function steadyProducer(
  jars: string,
  running: Running,
  load: { topic: string; recordBytes: number; rate: number },
): Talker {
  const flags = flagsOf({
    topic: load.topic,
    "bootstrap-server": bootstrapOf(running),
    "num-records": 2_000_000_000,
    "record-size": load.recordBytes,
    throughput: load.rate,
    "reporting-interval": 1000,
    "command-property": "acks=all",
  });
  const args = [...javaArguments(jars, "512m"), "org.apache.kafka.tools.ProducerPerformance", ...flags];
  return new Talker("ProducerPerformance", args);
}

function consumers(jars: string, running: Running, load: TailLoad): Talker {
  const args = [bootstrapOf(running), load.topic, `tail-${process.pid}-${++runs}`, `${load.consumers}`];
  return new Talker("TailConsumers", [...javaArguments(jars, "768m"), javaSource("TailConsumers"), ...args]);
}

interface Read {
  readonly partitions: number;
  readonly records: number;
  readonly bytes: number;
}

function readOf(line: string): Read {
  const [partitions = -1, records = -1, bytes = -1] = (line.match(/\d+/g) ?? []).map(Number);
  return { partitions, records, bytes };
}

/** Cores that the brokers used while `windowMs` passed. */
async function coresDuring(running: Running, windowMs: number): Promise<number> {
  const [cpu, startMs] = [cpuSeconds(running.pids), nowMs()];
  await sleep(windowMs);
  return ((cpuSeconds(running.pids) - cpu) * 1000) / (nowMs() - startMs);
}

/** The brokers' CPU time while consumers read a steady produce. */
export async function measureTail(jars: string, running: Running, load: TailLoad): Promise<TailWindow> {
  const produces = steadyProducer(jars, running, load);
  let reads: Talker | undefined;
  try {
    await produces.next();
    reads = consumers(jars, running, load);
    const window = await consume(reads, running, load);
    produces.check();
    return window;
  } finally {
    await reads?.end();
    await produces.end();
  }
}

async function consume(reads: Talker, running: Running, load: TailLoad): Promise<TailWindow> {
  const wanted = load.consumers * load.partitions;
  await until(`${wanted} partitions read`, async () => readOf(await reads.next()).partitions === wanted, {
    limitMs: 120_000,
  });
  await sleep(load.warmUpMs);
  // As at the end of the window, the log is measured after the consumers report, so both counts cover the same time.
  const [first, startMs, produced] = [readOf(await reads.next()), nowMs(), await recordsIn(running, load.topic)];
  const idleBefore = idleSeconds();
  const withConsumersCores = await coresDuring(running, load.windowMs);
  const idleCores = ((idleSeconds() - idleBefore) * 1000) / load.windowMs;
  const [last, seconds] = [readOf(await reads.next()), (nowMs() - startMs) / 1000];
  const records = last.records - first.records;
  const expected = ((await recordsIn(running, load.topic)) - produced) * load.consumers;
  // A warm-up round includes the start of the consumers, which lag until their code is compiled.
  const hasLagged = load.warmUpMs > 0 && (records === 0 || records < LEAST_PART * expected);
  if (hasLagged || last.partitions !== wanted) {
    throw new Error(`the consumers read ${records} of ${expected} records, from ${last.partitions} partitions`);
  }
  return { withConsumersCores, idleCores, consumedBytesPerSecond: (last.bytes - first.bytes) / seconds };
}
