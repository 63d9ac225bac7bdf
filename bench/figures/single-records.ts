import { describeCost, type ProduceCost, timedProduceToNewTopic } from "../workloads/timed-produce.ts";
import type { Context, OnRound, Pair } from "./context.ts";
import { deletingAfter } from "./topics.ts";
import { warmTurns } from "./turns.ts";

let topics = 0;

/** Warms up on 1 KB records, each sent after the previous acknowledgement. Then reports each measured round. */
export const singleRecordRuns = (context: Context, pairs: readonly Pair[], seen: OnRound<ProduceCost>): Promise<void> =>
  warmTurns<ProduceCost>(context, pairs, {
    workload: "produce one record at a time",
    measure(pair, { windowMs }) {
      const load = { topic: `single-${++topics}`, records: 1, inFlight: 1, windowMs };
      return deletingAfter(pair, [load.topic], () => timedProduceToNewTopic(pair.running, load));
    },
    figureOf: ({ recordsPerCpuSecond }) => recordsPerCpuSecond,
    describe: ({ system }, cost) => `${system.name}: ${describeCost(cost)}`,
    seen,
  });
