/*
 * node bench/main.ts partitions COMMIT
 * Compares three brokers with 10,000 partitions in this checkout and at another commit, in alternating runs.
 */
import { existsSync } from "node:fs";
import path from "node:path";
import { CLEAN_STOP_NAME } from "../../broker/storage/directory/decide/judgement.ts";
import { say } from "../figures/context.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../measurement/machine.ts";
import { writeToEach } from "../protocol/every-partition.ts";
import { root } from "../systems/jars.ts";
import { end, killStartedAtExit, makeTopic, type Running } from "../systems/system.ts";
import { tidemarkOf } from "../systems/tidemark-system.ts";
import { baseCheckout } from "./base-checkout.ts";

const TOPICS = Array.from({ length: 10 }, (_, index) => `topic-${index}`);
const PARTITIONS = 1000;
const IDLE_MS = 20_000;
const STOP_MS_MAX = 300_000;
const DIRECTORY = path.join(root, ".cache", "bench", "partitions");

async function secondsOf(work: () => Promise<void>): Promise<string> {
  const startMs = nowMs();
  await work();
  return ((nowMs() - startMs) / 1000).toFixed(1);
}

async function idleCost(pids: readonly number[]): Promise<string> {
  await sleep(IDLE_MS);
  const before = cpuSeconds(pids);
  await sleep(IDLE_MS);
  const percent = (100 * (cpuSeconds(pids) - before)) / (IDLE_MS / 1000) / pids.length;
  const megabytes = pids.reduce((sum, pid) => sum + residentBytes(pid), 0) / 1e6 / pids.length;
  return `${percent.toFixed(2)} % of a core and ${Math.round(megabytes)} MB per idle broker`;
}

async function measure(running: Running): Promise<string> {
  const { brokers } = running;
  const pids = brokers.map(({ pid }) => pid);
  for (const name of TOPICS) await makeTopic(brokers[0]!, { name, partitions: PARTITIONS });
  const idle = await idleCost(pids);
  const write = await secondsOf(async () => {
    for (const name of TOPICS) await writeToEach(running, name);
  });
  const stop = await secondsOf(() => end(pids, STOP_MS_MAX));
  const unclean = brokers.find(({ id }) => !existsSync(path.join(DIRECTORY, "data", `broker-${id}`, CLEAN_STOP_NAME)));
  if (unclean !== undefined) throw new Error(`broker ${unclean.id} did not stop cleanly`);
  return `${idle}; first write to each partition ${write} s; clean stop ${stop} s`;
}

const usage = "name a commit of this clone, as in: make bench-partitions BASE=main";
const checkouts = { there: baseCheckout(process.argv[2], { usage }), here: root };
killStartedAtExit();
// In this order, a steady drift of the machine affects both sides equally.
for (const side of ["there", "here", "here", "there"] as const) {
  const running = await tidemarkOf(checkouts[side]).start(DIRECTORY, { restartsBrokers: false });
  try {
    say(`${side}: ${await measure(running)}`);
  } finally {
    await running.stop();
  }
}
