import type { Latencies } from "../workloads/load.ts";
import { cpuSeconds } from "../../test/harness/measurement/machine.ts";
import { makeTopic, type RunningBroker } from "../../test/harness/systems/system.ts";
import type { Context, Pair } from "./context.ts";
import { warmTurns } from "./turns.ts";

const load = { topic: "steady-end-to-end", recordBytes: 1024, rate: 2000 };
const PARTITIONS = 6;

const END_TO_END_WORKLOAD = "end to end at 2,000 records/s";

/** Warms up on a steady produce with one consumer, then calls `seen` with the latencies of each measured round. */
export async function endToEndRuns(
  context: Context,
  pairs: readonly Pair[],
  seen: (pair: Pair, latencies: Latencies) => void,
): Promise<void> {
  const { steadyEndToEnd } = context.client;
  if (steadyEndToEnd === null) return;
  for (const { running } of pairs) {
    await makeTopic(running.brokers[0] as RunningBroker, { name: load.topic, partitions: PARTITIONS });
  }
  await warmTurns<Latencies & { perCpuSecond: number }>(context, pairs, {
    workload: END_TO_END_WORKLOAD,
    async measure({ running }, { warmUpMs, windowMs }) {
      const [warmUpSeconds, seconds] = [Math.round(warmUpMs / 1000), Math.round(windowMs / 1000)];
      const cpu = cpuSeconds(running.pids);
      const latencies = await steadyEndToEnd(running, { ...load, warmUpSeconds, seconds });
      return { ...latencies, perCpuSecond: (load.rate * (warmUpSeconds + seconds)) / (cpuSeconds(running.pids) - cpu) };
    },
    figureOf: ({ perCpuSecond }) => perCpuSecond,
    describe: ({ system }, { p50, p99, p999 }) =>
      `${system.name}: ${load.rate}/s end to end p50 ${p50} ms, p99 ${p99} ms, p99.9 ${p999} ms`,
    seen,
  });
}
