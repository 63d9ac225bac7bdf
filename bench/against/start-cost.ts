/*
 * node bench/main.ts start COMMIT
 * Compares a clean start of one broker with 10,000 partitions in this checkout and at another commit.
 */
import { rmSync } from "node:fs";
import path from "node:path";
import { untilEachEnds, writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { end, killStartedAtExit, makeTopic, type Running } from "../../test/harness/systems/system.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import { baseCheckout } from "./base-checkout.ts";

const TOPICS = Array.from({ length: 10 }, (_, index) => `topic-${index}`);
const PARTITIONS = 1000;
const PAIRS = 5;
const FOLDER = path.join(root, ".cache", "bench", "start");

const start = (checkout: string, name: string): Promise<Running> =>
  tidemarkOf(checkout).start(path.join(FOLDER, name), { brokers: 1, keepsData: true, restartsBrokers: false });

/** The first stop syncs every log, which takes longer than `Running.stop` waits. */
async function stopCleanly(running: Running): Promise<void> {
  await end([running.brokers[0]!.pid], 300_000);
  await running.stop({ keepsData: true });
}

async function fill(running: Running): Promise<void> {
  for (const name of TOPICS) {
    await makeTopic(running.brokers[0]!, { name, partitions: PARTITIONS, replicas: 1 });
    await writeToEach(running, name);
  }
  await stopCleanly(running);
}

async function startMs(checkout: string, name: string): Promise<number> {
  const beganMs = nowMs();
  const running = await start(checkout, name);
  await untilEachEnds(running.brokers[0]!, { topics: TOPICS, partitions: PARTITIONS, end: 1 });
  const tookMs = nowMs() - beganMs;
  await stopCleanly(running);
  return tookMs;
}

async function main(base: string): Promise<void> {
  await fill(await start(base, "base"));
  await fill(await start(root, "here"));
  const pairs: { baseMs: number; hereMs: number }[] = [];
  while (pairs.length < PAIRS) pairs.push({ baseMs: await startMs(base, "base"), hereMs: await startMs(root, "here") });
  const medianOf = (side: "baseMs" | "hereMs"): number => Math.round(summarise(pairs.map((pair) => pair[side])).median);
  const { median, least, greatest } = summarise(pairs.map(({ baseMs, hereMs }) => hereMs / baseMs));
  say(`clean start with 10,000 partitions: ${medianOf("baseMs")} ms there, ${medianOf("hereMs")} ms here`);
  say(`  ${median.toFixed(2)} × (${PAIRS} pairs: ${least.toFixed(2)} … ${greatest.toFixed(2)})`);
}

const checkout = baseCheckout(process.argv[2], {
  usage: "name a commit of this clone, as in: make bench-start BASE=main",
});
killStartedAtExit();
rmSync(FOLDER, { recursive: true, force: true });
await main(checkout).finally(() => rmSync(FOLDER, { recursive: true, force: true }));
