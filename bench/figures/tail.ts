import { makeTopic, type RunningBroker } from "../../test/harness/systems/system.ts";
import type { TailWindow } from "../workloads/tail.ts";
import type { Context, OnRound, Pair } from "./context.ts";
import { deletingAfterAll } from "./topics.ts";
import { warmTurns } from "./turns.ts";

const load = { partitions: 6, recordBytes: 1024, consumers: 10 };
/** About what two cores take with such clients on them; where a system takes less, less is read. */
const BUSY_RATE = 5000;

/** Megabytes read for each second of processor time of the brokers, what is produced meanwhile included. */
export const efficiencyOf = (window: TailWindow): number =>
  window.consumedBytesPerSecond / 1e6 / window.withConsumersCores;

function describe({ system }: Pair, window: TailWindow): string {
  const read = `${(window.consumedBytesPerSecond / 1e6).toFixed(1)} MB/s read at the tail`;
  const cores = `${window.withConsumersCores.toFixed(3)} cores, ${window.idleCores.toFixed(2)} idle`;
  return `${system.name}: ${read}, ${efficiencyOf(window).toFixed(1)} MB per broker CPU-second (${cores})`;
}

/** Ten consumers at the tail of up to 5,000 records/s. Measures nothing without the Java client. */
export async function busyTailRuns(context: Context, pairs: readonly Pair[], seen: OnRound<TailWindow>): Promise<void> {
  const { tail } = context.client;
  if (tail === null) return;
  const topic = "tail";
  await deletingAfterAll(pairs, [topic], async () => {
    for (const { running } of pairs) {
      await makeTopic(running.brokers[0] as RunningBroker, { name: topic, partitions: load.partitions });
    }
    await warmTurns<TailWindow>(context, pairs, {
      workload: `consumers at the tail of ${BUSY_RATE.toLocaleString("en-US")} records/s`,
      measure: ({ running }, times) => tail(running, { ...load, topic, rate: BUSY_RATE, ...times }),
      figureOf: efficiencyOf,
      describe,
      seen,
    });
  });
}
