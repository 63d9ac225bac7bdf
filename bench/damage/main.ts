/*
 * node bench/main.ts damage
 * Measures how long a damaged batch delays a consumer, how long its repair takes, and what a scrub costs producers.
 */
import { rmSync } from "node:fs";
import path from "node:path";
import { say } from "../figures/context.ts";
import { root } from "../systems/jars.ts";
import { leadersOf } from "../protocol/log-ends.ts";
import { describeMachine, nowMs, sleep } from "../measurement/machine.ts";
import { recordBatch } from "../protocol/requests.ts";
import { summarise } from "../measurement/statistics.ts";
import { p99Of, SteadyProducer } from "../workloads/steady-batches.ts";
import { killStartedAtExit, makeTopic, produceSurely, type Running, withConnection } from "../systems/system.ts";
import { tidemarkSystem } from "../systems/tidemark-system.ts";
import { damageOneBatch, fillPartition } from "./damaged-partition.ts";

const FOLDER = path.join(root, ".cache", "bench", "damage");
const ROUNDS = 5;
const WARM_UP_MS = 4000;
const WINDOW_MS = 8000;
const NO_SCRUB = { "log.scrub.interval.ms": "-1" };
/** One pass follows the other, at the default limit on the read rate. */
const CONTINUOUS_SCRUB = { "log.scrub.interval.ms": "1000" };

async function withCluster<T>(config: Record<string, string>, use: (running: Running) => Promise<T>): Promise<T> {
  // The steady producer does not follow a leader that moves after the restart.
  const fixedLeaders = { ...config, "auto.leader.rebalance.enable": "false" };
  const running = await tidemarkSystem.start(FOLDER, { config: fixedLeaders, keepsData: true });
  try {
    return await use(running);
  } finally {
    await running.stop({ keepsData: true });
  }
}

async function produceP99(running: Running): Promise<number> {
  await makeTopic(running.brokers[0]!, { name: "steady", partitions: 1 });
  const [leader] = await leadersOf(running, "steady");
  const batch = recordBatch({ count: 1, valueBytes: 10, timestampMs: Date.now() });
  await withConnection(leader!, (connection) => produceSurely(connection, { topic: "steady", partition: 0, batch }));
  const producer = new SteadyProducer({
    topic: "steady",
    leader: leader!,
    periodMs: 2,
    records: 10,
    recordBytes: 1024,
  });
  const fromMs = nowMs() + WARM_UP_MS;
  await sleep(WARM_UP_MS + WINDOW_MS);
  return p99Of(await producer.stop(), { fromMs, untilMs: fromMs + WINDOW_MS });
}

function report(name: string, values: readonly number[], unit: string): void {
  const { median, least, greatest } = summarise(values);
  say(`${name}: ${median.toFixed(2)} ${unit} (${least.toFixed(2)} … ${greatest.toFixed(2)})`);
}

async function main(): Promise<void> {
  say(`${describeMachine()}; medians of ${ROUNDS} rounds`);
  await withCluster(NO_SCRUB, fillPartition);
  // A new process verifies every batch that it reads for the first time (ADR 20).
  const repairs = await withCluster(NO_SCRUB, async (running) => {
    const results = [];
    for (let round = 1; round <= ROUNDS; round++) {
      results.push(await damageOneBatch(running, { data: path.join(FOLDER, "data"), part: round / (ROUNDS + 1) }));
    }
    return results;
  });
  const readsMs = repairs.map(({ readMs }) => readMs);
  const repairsMs = repairs.map(({ repairMs }) => repairMs);
  report("a consumer reads past a damaged batch", readsMs, "ms");
  report("one damaged batch in a 1 GB partition is repaired", repairsMs, "ms");
  const idleMs: number[] = [];
  const scrubbingMs: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    idleMs.push(await withCluster(NO_SCRUB, produceP99));
    scrubbingMs.push(await withCluster(CONTINUOUS_SCRUB, produceP99));
  }
  report("produce p99 without a scrub", idleMs, "ms");
  report("produce p99 while all brokers scrub", scrubbingMs, "ms");
  const ratios = scrubbingMs.map((p99Ms, round) => p99Ms / idleMs[round]!);
  report("ratio", ratios, "×");
}

killStartedAtExit();
rmSync(FOLDER, { recursive: true, force: true });
await main().finally(() => rmSync(FOLDER, { recursive: true, force: true }));
