import { compiledFloor, withFloor } from "../baselines/floor.ts";
import type { Connection } from "../protocol/connection.ts";
import { leadersOf } from "../protocol/log-ends.ts";
import { cpuSeconds, nowMs } from "../measurement/machine.ts";
import { rateOf } from "../workloads/pace.ts";
import type { Row } from "../report/report.ts";
import { deleteTopic, produce, recordBatch } from "../protocol/requests.ts";
import { percentile } from "../measurement/statistics.ts";
import { makeTopic, produceSurely, type Running, withConnection } from "../systems/system.ts";
import { type Context, type Pair, row, say } from "./context.ts";

const WINDOW_MS_MAX = 3000;

interface Load {
  readonly topic: string;
  /** Of 1 KB, in each request. */
  readonly records: number;
  readonly inFlight: number;
  readonly windowMs: number;
}

interface Outcome {
  readonly recordsPerCpuSecond: number;
  readonly p50: number;
  readonly p99: number;
}

const batchOf = (count: number): Buffer => recordBatch({ count, valueBytes: 1024, timestampMs: Date.now() });

async function measure(connection: Connection, pids: readonly number[], load: Load): Promise<Outcome> {
  const to = { topic: load.topic, partition: 0, batch: batchOf(load.records) };
  const tookMs: number[] = [];
  const cpu = cpuSeconds(pids);
  await rateOf(load.windowMs, load.inFlight, async () => {
    const startMs = nowMs();
    const code = await produce(connection, to);
    if (code !== 0) throw new Error(`a produce failed with error code ${code}`);
    tookMs.push(nowMs() - startMs);
  });
  const recordsPerCpuSecond = (tookMs.length * load.records) / (cpuSeconds(pids) - cpu);
  tookMs.sort((a, b) => a - b);
  return { recordsPerCpuSecond, p50: percentile(tookMs, 0.5), p99: percentile(tookMs, 0.99) };
}

async function measureBrokers(running: Running, load: Load): Promise<Outcome> {
  const { topic } = load;
  await makeTopic(running.brokers[0]!, { name: topic, partitions: 1 });
  const [leader] = await leadersOf(running, topic);
  return withConnection(leader!, async (connection) => {
    await produceSurely(connection, { topic, partition: 0, batch: batchOf(1) });
    const outcome = await measure(connection, running.pids, load);
    await deleteTopic(connection, topic);
    return outcome;
  });
}

const told = ({ recordsPerCpuSecond, p50, p99 }: Outcome): string =>
  `${Math.round(recordsPerCpuSecond)} records per CPU-second, p50 ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms`;

/** For each run, Tidemark's figure over the floor's. The first run warms up. */
async function ratiosOf(running: Running, runs: number, load: Load): Promise<(figure: keyof Outcome) => number[]> {
  const command = [await compiledFloor()];
  const outcomes: (readonly [Outcome, Outcome])[] = [];
  for (let made = 0; made <= runs; made++) {
    const ours = await measureBrokers(running, { ...load, topic: `${load.topic}-${made}` });
    const floor = await withFloor({ command }, (connection, pids) => measure(connection, pids, load));
    say(`requests of ${load.records} KB: Tidemark ${told(ours)}; C baseline ${told(floor)}`);
    outcomes.push([ours, floor]);
  }
  return (figure) => outcomes.slice(1).map(([ours, floor]) => ours[figure] / floor[figure]);
}

/** How near Tidemark is to what this machine can do at all (floor.c). */
export async function floorFigures({ extent }: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const running = pairs.find(({ system }) => system.name === "Tidemark")?.running;
  if (running === undefined) return [];
  const windowMs = Math.min(extent.windowMs, WINDOW_MS_MAX);
  const large = await ratiosOf(running, extent.runs, { topic: "floor-large", records: 127, inFlight: 5, windowMs });
  const single = await ratiosOf(running, extent.runs, { topic: "floor-single", records: 1, inFlight: 1, windowMs });
  const cost = (what: string, values: number[]): Row => {
    const figure = `produce ${what}, per broker CPU-second, relative to the C baseline`;
    return row({ Tidemark: values }, { group: "Produce", figure, unit: "×", better: "more" });
  };
  const latency = (which: "p50" | "p99"): Row => {
    const figure = `produce one record at a time, ${which} latency, relative to the C baseline`;
    return row({ Tidemark: single(which) }, { group: "Latency", figure, unit: "×", better: "less" });
  };
  return [
    cost("1 KB records in 128 KiB batches", large("recordsPerCpuSecond")),
    cost("one record at a time", single("recordsPerCpuSecond")),
    latency("p50"),
    latency("p99"),
  ];
}
