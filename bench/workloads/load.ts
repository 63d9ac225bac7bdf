import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { javaArguments, run } from "../../test/harness/systems/jars.ts";
import { cpuSeconds, nowMs, residentBytes } from "../../test/harness/measurement/machine.ts";
import { bootstrapOf, endsWithBench, type Running } from "../../test/harness/systems/system.ts";

/** What a load asks of the brokers, always with acks=all and the client's own idempotence. */
export interface Load {
  readonly topic: string;
  readonly recordBytes: number;
  /** Client's batch.size in bytes; 0 sends every record by itself. */
  readonly batchBytes: number;
  readonly lingerMs: number;
  readonly producers: number;
  /** If omitted, records are not compressed. */
  readonly compression?: "lz4";
}

/** When a load is measured. */
export interface WindowTimes {
  /** Excluded from the measurement. With 0, the window begins when the client starts. */
  readonly warmUpMs: number;
  readonly windowMs: number;
}

/** A produce of so many records a second. */
export interface SteadyLoad {
  /** For `measureSteadyEndToEnd`: the consumer reads this mirror of the cluster. */
  readonly mirror?: Running;
  readonly topic: string;
  readonly recordBytes: number;
  readonly rate: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

/** The source of a program of our own, which `java` runs as it is. */
export const javaSource = (name: string): string => `${import.meta.dirname}/../kafka/${name}.java`;

/** What was seen in one window of a load. */
export interface Window {
  readonly records: number;
  readonly seconds: number;
  /** Processor time of all broker processes. */
  readonly brokerCpuSeconds: number;
  /** Greatest resident memory of the mean broker, bytes. */
  readonly residentBytes: number;
}

const meanResident = (running: Running): number =>
  running.brokers.reduce((sum, broker) => sum + residentBytes(broker.pid), 0) / running.brokers.length;

export const flagsOf = (values: Record<string, string | number>): string[] =>
  Object.entries(values).flatMap(([name, value]) => [`--${name}`, `${value}`]);

function performanceArguments(jars: string, running: Running, load: Load): string[] {
  const flags = flagsOf({
    topic: load.topic,
    "bootstrap-server": bootstrapOf(running),
    "num-records": 2_000_000_000,
    "record-size": load.recordBytes,
    throughput: -1,
    "reporting-interval": 1000,
  });
  const properties = ["acks=all", `linger.ms=${load.lingerMs}`, `batch.size=${load.batchBytes}`];
  if (load.compression !== undefined) properties.push(`compression.type=${load.compression}`);
  // Ten full queues of one-record batches would keep the client's garbage collector busy instead of the brokers.
  if (load.producers > 1) properties.push("buffer.memory=1048576");
  const access = running.brokers[0]?.access;
  if (access !== undefined) flags.push("--command-config", access.propertiesFile);
  const args = [...flags, "--command-property", ...properties, "max.in.flight.requests.per.connection=5"];
  if (load.producers === 1) {
    return [...javaArguments(jars, "512m"), "org.apache.kafka.tools.ProducerPerformance", ...args];
  }
  return [...javaArguments(jars, "768m"), javaSource("ParallelProducers"), `${load.producers}`, ...args];
}

/** A window ends early when its client has produced this much, which takes 36 GB of disk with three replicas. */
const PRODUCED_BYTES_MAX = 12e9;

/** A program that produces at full speed, and prints "N records sent, " every second. */
interface Producer {
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
  readonly recordBytes: number;
}

/** Runs Kafka's ProducerPerformance; see {@link measureProducer}. */
export function measureLoad(jars: string, running: Running, load: Load, times: WindowTimes): Promise<Window> {
  const args = performanceArguments(jars, running, load);
  const producer = { name: "ProducerPerformance", program: "java", args, recordBytes: load.recordBytes };
  return measureProducer(producer, running, times);
}

/**
 * Runs a producer, skips its first `warmUpMs`, and counts the acknowledged records and the brokers' CPU time during the
 * `windowMs` that follow. Then it kills the producer.
 */
export function measureProducer(producer: Producer, running: Running, times: WindowTimes): Promise<Window> {
  return new Promise((resolve, reject) => {
    const child = spawn(producer.program, producer.args, { stdio: ["ignore", "pipe", "pipe"] });
    endsWithBench(child);
    const startMs = nowMs();
    const begin = () => ({ atMs: nowMs(), cpu: cpuSeconds(running.pids) });
    let began = times.warmUpMs === 0 ? begin() : undefined;
    let records = 0;
    let producedBytes = 0;
    let resident = 0;
    let errors = "";
    let isDone = false;
    const finish = (at: { atMs: number; cpu: number }): void => {
      isDone = true;
      child.kill("SIGKILL");
      const seconds = (nowMs() - at.atMs) / 1000;
      resolve({ records, seconds, brokerCpuSeconds: cpuSeconds(running.pids) - at.cpu, residentBytes: resident });
    };
    const onLine = (line: string): void => {
      const match = /^(\d+) records sent, /.exec(line);
      if (match === null || isDone) return;
      producedBytes += Number(match[1]) * producer.recordBytes;
      if (began === undefined) {
        if (nowMs() - startMs >= times.warmUpMs) began = begin();
        return;
      }
      records += Number(match[1]);
      resident = Math.max(resident, meanResident(running));
      if (nowMs() - began.atMs >= times.windowMs || producedBytes >= PRODUCED_BYTES_MAX) finish(began);
    };
    createInterface({ input: child.stdout }).on("line", (line) => {
      try {
        onLine(line);
      } catch (error) {
        // A broker has exited, so /proc no longer has its figures.
        child.kill("SIGKILL");
        reject(new Error("a broker exited under load", { cause: error }));
      }
    });
    child.stderr.on("data", (chunk: Buffer) => {
      errors = (errors + chunk.toString()).slice(-2000);
    });
    child.on("error", reject);
    child.on("close", () => {
      if (!isDone) reject(new Error(`${producer.name} exited early: ${errors}`));
    });
  });
}

/** Latencies of a steady produce, milliseconds. */
export interface Latencies {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
}

/** Runs SteadyEndToEnd: `rate` records a second with the client's own batching, from produce to poll. Milliseconds. */
export async function measureSteadyEndToEnd(jars: string, running: Running, load: SteadyLoad): Promise<Latencies> {
  const { topic, rate, recordBytes, warmUpSeconds, seconds } = load;
  const args = [bootstrapOf(running), topic, rate, recordBytes, warmUpSeconds, seconds].map(String);
  if (load.mirror !== undefined) args.push(bootstrapOf(load.mirror));
  const result = await run("java", [...javaArguments(jars, "512m"), javaSource("SteadyEndToEnd"), ...args]);
  const found = /^(\d+) records, microseconds: 50th = (\d+), 99th = (\d+), 99\.9th = (\d+)/m.exec(result.output);
  if (result.status !== 0 || Number(found?.[1]) !== rate * seconds) {
    throw new Error(`SteadyEndToEnd did not see every record: ${result.output.slice(-2000)}`);
  }
  const [p50 = 0, p99 = 0, p999 = 0] = (found ?? []).slice(2).map((microseconds) => Number(microseconds) / 1000);
  return { p50, p99, p999 };
}
