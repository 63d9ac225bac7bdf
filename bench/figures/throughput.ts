import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import type { Load, Window, WindowTimes } from "../workloads/load.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, type RunningBroker } from "../../test/harness/systems/system.ts";
import { type Context, type Figures, note, type OnRound, type Pair, row } from "./context.ts";
import { deletingAfter, untilEpochsSaved } from "./topics.ts";
import { warmTurns } from "./turns.ts";

type Shape = Omit<Load, "topic">;

const kilobytes: Shape = { recordBytes: 1024, batchBytes: 131_072, lingerMs: 5, producers: 1 };
const small: Shape = { recordBytes: 100, batchBytes: 131_072, lingerMs: 5, producers: 1 };
const compressed: Shape = { ...kilobytes, compression: "lz4" };
const unbatched: Shape = { recordBytes: 1024, batchBytes: 0, lingerMs: 0, producers: 10 };

const FEW_PARTITIONS = 6;

let topics = 0;

/** One window of a load on a topic of its own, which is gone afterwards. */
async function measure(
  context: Context,
  pair: Pair,
  shape: Shape,
  { partitions = FEW_PARTITIONS, ...times }: WindowTimes & { partitions?: number },
): Promise<Window> {
  const topic = `load-${++topics}`;
  const broker = pair.running.brokers[0] as RunningBroker;
  return await deletingAfter(pair, [topic], async () => {
    await makeTopic(broker, { name: topic, partitions });
    await writeToEach(pair.running, topic);
    // A few logs are saved before the client has started.
    if (partitions > FEW_PARTITIONS) await untilEpochsSaved(pair, topic);
    return await context.client.load(pair.running, { ...shape, topic }, times);
  });
}

const perCpuSecond = (window: Window): number => window.records / window.brokerCpuSeconds;

function describe(pair: Pair, shape: Shape, window: Window): string {
  const rate = window.records / window.seconds;
  const megabytes = ((rate * shape.recordBytes) / 1e6).toFixed(1);
  const efficiency = Math.round(perCpuSecond(window));
  const speed = `${Math.round(rate)} records/s, ${megabytes} MB/s`;
  const how = pair.running.brokers[0]?.access === undefined ? "" : " over TLS";
  return `${pair.system.name}${how}: ${speed}, ${efficiency} records per broker CPU-second`;
}

/** Warm runs of one load, the systems by turns; calls `seen` with each window. */
const warmRuns = (
  context: Context,
  pairs: readonly Pair[],
  { workload, shape }: { workload: string; shape: Shape },
  seen: (pair: Pair, window: Window) => void,
): Promise<void> =>
  warmTurns(context, pairs, {
    workload,
    measure: (pair, times) => measure(context, pair, shape, times),
    figureOf: perCpuSecond,
    describe: (pair, window) => describe(pair, shape, window),
    seen,
  });

const megabytesPer = (window: Window, shape: Shape): number => (perCpuSecond(window) * shape.recordBytes) / 1e6;

/** Megabytes of 1 KB records that one second of the brokers' processor time carries to so many partitions. */
export async function measureLoadOf(
  context: Context,
  pair: Pair,
  times: WindowTimes & { partitions: number },
): Promise<number> {
  return megabytesPer(await measure(context, pair, kilobytes, times), kilobytes);
}

/** The megabytes that a number of the 1 KB records hold. */
export const megabytesOf = (records: number): number => (records * kilobytes.recordBytes) / 1e6;

export interface LargeBatchRound {
  readonly megabytesPerCpuSecond: number;
  readonly megabytesPerSecond: number;
  readonly residentMegabytes: number;
}

/** Warms up on 1 KB records in 128 KiB batches, then calls `seen` with each measured round. */
export const largeBatchRuns = (
  context: Context,
  pairs: readonly Pair[],
  workload: string,
  seen: (pair: Pair, round: LargeBatchRound) => void,
): Promise<void> =>
  warmRuns(context, pairs, { workload, shape: kilobytes }, (pair, window) =>
    seen(pair, {
      megabytesPerCpuSecond: megabytesPer(window, kilobytes),
      megabytesPerSecond: megabytesOf(window.records) / window.seconds,
      residentMegabytes: window.residentBytes / 1e6,
    }),
  );

/** Warms up on 100 B records, then reports each round's thousands of records per broker CPU-second. */
export const smallRecordRuns = (context: Context, pairs: readonly Pair[], seen: OnRound): Promise<void> =>
  warmRuns(context, pairs, { workload: "produce 100 B records", shape: small }, (pair, window) =>
    seen(pair, perCpuSecond(window) / 1000),
  );

/** Warms up on lz4 batches, then reports each round's uncompressed megabytes per broker CPU-second. */
export const lz4Runs = (context: Context, pairs: readonly Pair[], seen: OnRound): Promise<void> =>
  warmRuns(context, pairs, { workload: "produce with lz4", shape: compressed }, (pair, window) =>
    seen(pair, megabytesPer(window, compressed)),
  );

/** Warms up on requests of one record, then measures their records per broker CPU-second. */
export async function unbatchedRow(context: Context, pairs: readonly Pair[]): Promise<Row> {
  const figures: Figures = {};
  await warmRuns(context, pairs, { workload: "produce unbatched records", shape: unbatched }, ({ system }, window) => {
    note(figures, system.name, perCpuSecond(window));
  });
  const figure = "produce unbatched 1 KB records, 10 producers × 5 in flight, per broker CPU-second";
  return row(figures, { group: "Produce", figure, unit: "records", better: "more" });
}
