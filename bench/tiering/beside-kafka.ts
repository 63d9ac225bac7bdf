import path from "node:path";
import { type Context, type Figures, folderOf, note, type Pair, say, withSystem } from "../figures/context.ts";
import { deletingAfter } from "../figures/topics.ts";
import { alternate, type Round, warmUp } from "../figures/turns.ts";
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import { nowMs } from "../measurement/machine.ts";
import { kafkaSystem } from "../systems/kafka-system.ts";
import type { System } from "../systems/system.ts";
import { tidemarkSystem } from "../systems/tidemark-system.ts";
import { javaClient } from "../workloads/client.ts";
import { report, type Sizes } from "./bench.ts";
import { COLD, PROMPT_RETENTION, readHistory, untilDropped, writeHistory } from "./history.ts";
import { produceRound } from "./produce.ts";

/** Kafka's warm-up rounds of produce last this many windows, so that little time goes into the client's start. */
const KAFKA_ROUND_WINDOWS = 3;
/** The time limit for both systems' warm-ups on one workload. */
const WARM_UP_ROUNDS_MAX = 20;

function withDirectoryStore(system: System, use: (pair: Pair) => Promise<void>): Promise<void> {
  const config = { ...PROMPT_RETENTION, ...(system === tidemarkSystem ? { "remote.log.delete.delay.ms": "0" } : {}) };
  const store = path.join(folderOf(system), "store");
  return withSystem(system, { store, config }, (running) => use({ system, running }));
}

function contextOf(sizes: Sizes, { jars, roundMs }: { jars: string; roundMs: number }): Context {
  const { rounds: runs, windowMs, kafkaWarmUpMs: kafkaMinimumMs } = sizes;
  const tidemarkMinimumMs = Math.min(kafkaMinimumMs, FULL_WARM_UP.tidemarkMinimumMs);
  const unused = { coldWindowMs: 0, clientWarmUpMs: 0, backlogRecords: 0, oldBacklogMs: 0 };
  return {
    systems: [],
    client: javaClient(jars),
    extent: { runs, windowMs, warmUp: { roundMs, kafkaMinimumMs, tidemarkMinimumMs }, ...unused },
    warmUpUntilMs: nowMs() + WARM_UP_ROUNDS_MAX * roundMs,
    onWarmUp: ({ system, workload, seconds, rounds, isSettled }) =>
      say(`RESULT warm-up of ${system}, ${workload}: ${seconds} s, ${rounds.length} rounds, settled: ${isSettled}`),
  };
}

async function compare(context: Context, pairs: readonly Pair[], workload: string, round: Round): Promise<void> {
  await warmUp(context, pairs, workload, round);
  const figures: Figures = {};
  await alternate(context, pairs, async (pair) => {
    note(figures, pair.system.name, await round(pair, context.extent.windowMs));
  });
  for (const [name, values] of Object.entries(figures))
    report(`${name}: ${workload} per broker CPU-second`, values, "MB");
}

async function compareBoth(sizes: Sizes, jars: string, pairs: readonly Pair[]): Promise<void> {
  const { windowMs, backlogBytes } = sizes;
  const producing = contextOf(sizes, { jars, roundMs: KAFKA_ROUND_WINDOWS * windowMs });
  let topics = 0;
  await compare(producing, pairs, "produce", (pair, roundMs) => {
    const isKafka = pair.system !== tidemarkSystem;
    const topic = `${isKafka ? "kafka" : "tidemark"}-${++topics}`;
    const round = { client: producing.client, topic, config: COLD, windowMs: isKafka ? roundMs : windowMs };
    return deletingAfter(pair, [topic], () => produceRound(pair.running, round));
  });
  for (const { running } of pairs) {
    await writeHistory(running, { name: "backlog", partitions: 1, sizeBytes: backlogBytes, config: COLD });
  }
  for (const { running } of pairs) await untilDropped(running, "backlog");
  await compare(contextOf(sizes, { jars, roundMs: windowMs }), pairs, "cold reads", async ({ running }, roundMs) => {
    return (await readHistory(running, { topic: "backlog", windowMs: roundMs })).megabytesPerCpuSecond;
  });
}

/** Produce and cold reads with a directory as the store, which is all that Kafka's LocalTieredStorage supports. */
export const measureBesideKafka = (sizes: Sizes, jars: string): Promise<void> =>
  withDirectoryStore(tidemarkSystem, (tidemark) =>
    withDirectoryStore(kafkaSystem(jars), (kafka) => compareBoth(sizes, jars, [tidemark, kafka])),
  );
