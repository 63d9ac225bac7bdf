import { compiledFloor, withFloor } from "../baselines/floor.ts";
import type { Row } from "../report/report.ts";
import {
  describeCost,
  type ProduceCost,
  type ProduceLoad,
  timedProduce,
  timedProduceToNewTopic,
} from "../workloads/timed-produce.ts";
import { type Context, type Extent, type Pair, row, say } from "./context.ts";
import { deletingAfter } from "./topics.ts";

const WINDOW_MS_MAX = 3000;

/** Tidemark's figure divided by the C baseline's, for each round. */
type Ratios = (figure: keyof ProduceCost) => number[];

/** An additional first round warms up. */
async function ratiosOf(pair: Pair, runs: number, load: ProduceLoad): Promise<Ratios> {
  const command = [await compiledFloor()];
  const costs: (readonly [ProduceCost, ProduceCost])[] = [];
  for (let round = 0; round <= runs; round++) {
    const topic = `${load.topic}-${round}`;
    const ours = await deletingAfter(pair, [topic], () => timedProduceToNewTopic(pair.running, { ...load, topic }));
    const floor = await withFloor({ command }, (connection, pids) => timedProduce(connection, pids, load));
    say(`requests of ${load.records} KB: Tidemark ${describeCost(ours)}; C baseline ${describeCost(floor)}`);
    costs.push([ours, floor]);
  }
  return (figure) => costs.slice(1).map(([ours, floor]) => ours[figure] / floor[figure]);
}

/** Compares Tidemark with the C baseline (floor.c), on 128 KiB batches and on one record at a time. */
export async function floorRatios(extent: Extent, tidemark: Pair): Promise<{ large: Ratios; single: Ratios }> {
  const windowMs = Math.min(extent.windowMs, WINDOW_MS_MAX);
  return {
    large: await ratiosOf(tidemark, extent.runs, { topic: "floor-large", records: 127, inFlight: 5, windowMs }),
    single: await ratiosOf(tidemark, extent.runs, { topic: "floor-single", records: 1, inFlight: 1, windowMs }),
  };
}

export async function floorFigures({ extent }: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const tidemark = pairs.find(({ system }) => system.name === "Tidemark");
  if (tidemark === undefined) return [];
  const { large, single } = await floorRatios(extent, tidemark);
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
