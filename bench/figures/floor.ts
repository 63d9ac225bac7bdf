import { UNSYNCED_TOPIC } from "../../test/harness/unsynced.ts";
import { compiledFloor, withFloor } from "../baselines/floor.ts";
import {
  describeCost,
  type ProduceCost,
  type ProduceLoad,
  timedProduce,
  timedProduceToNewTopic,
} from "../workloads/timed-produce.ts";
import { type Extent, type Pair, say } from "./context.ts";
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
    // The C baseline does not sync.
    const unsynced = { ...load, topic, config: UNSYNCED_TOPIC };
    const ours = await deletingAfter(pair, [topic], () => timedProduceToNewTopic(pair.running, unsynced));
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
