/*
 * node bench/main.ts damage
 * Measures how long a damaged batch delays a consumer, and how long its repair takes.
 */
import { rmSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { describeMachine } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { killStartedAtExit, type Running } from "../../test/harness/systems/system.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";
import { damageOneBatch, fillPartition } from "./damaged-partition.ts";

const FOLDER = path.join(root, ".cache", "bench", "damage");
const ROUNDS = 5;
const config = { "log.scrub.interval.ms": "-1", "auto.leader.rebalance.enable": "false" };

async function withCluster<T>(use: (running: Running) => Promise<T>): Promise<T> {
  const running = await tidemarkSystem.start(FOLDER, { config, keepsData: true });
  try {
    return await use(running);
  } finally {
    await running.stop({ keepsData: true });
  }
}

function report(name: string, values: readonly number[], unit: string): void {
  const { median, least, greatest } = summarise(values);
  say(`${name}: ${median.toFixed(2)} ${unit} (${least.toFixed(2)} … ${greatest.toFixed(2)})`);
}

async function main(): Promise<void> {
  say(`${describeMachine()}; medians of ${ROUNDS} rounds`);
  await withCluster(fillPartition);
  // A new process verifies every batch that it reads for the first time (ADR 20).
  const repairs = await withCluster(async (running) => {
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
}

killStartedAtExit();
rmSync(FOLDER, { recursive: true, force: true });
await main().finally(() => rmSync(FOLDER, { recursive: true, force: true }));
