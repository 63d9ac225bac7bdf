/*
 * node bench/main.ts partitions COMMIT [--topics 10] [--brokers 3] [--runs 4] [--restarts 0] [--burst] [--no-idle]
 * Compares three brokers with 10,000 partitions in this checkout and at another commit, in alternating runs.
 */
import { existsSync, rmSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { CLEAN_STOP_NAME } from "../../broker/storage/directory/decide/judgement.ts";
import { root } from "../../test/harness/root.ts";
import { say } from "../figures/context.ts";
import { cpuSeconds, nowMs, residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { writeToEach } from "../../test/harness/protocol/every-partition.ts";
import { end, killStartedAtExit, makeTopic, type Running } from "../../test/harness/systems/system.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import { baseCheckout } from "./base-checkout.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  allowNegative: true,
  options: {
    topics: { type: "string", default: "10" },
    brokers: { type: "string", default: "3" },
    runs: { type: "string", default: "4" },
    restarts: { type: "string", default: "0" },
    burst: { type: "boolean", default: false },
    idle: { type: "boolean", default: true },
  },
});

function countOf(name: "topics" | "brokers" | "runs" | "restarts", least: number): number {
  const count = Number(values[name]);
  if (Number.isInteger(count) && count >= least) return count;
  process.stderr.write(`--${name} must be an integer of at least ${least}\n`);
  process.exit(2);
}

const [BROKERS, RUNS, RESTARTS] = [countOf("brokers", 1), countOf("runs", 1), countOf("restarts", 0)];
const TOPICS = Array.from({ length: countOf("topics", 1) }, (_, index) => `topic-${index}`);
const PARTITIONS = 1000;
const IDLE_MS = 20_000;
const PROBE_MS = 50;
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

async function isrShrinks({ brokers }: Running): Promise<number> {
  const pages = await Promise.all(brokers.map(async ({ metricsUrl }) => (await fetch(metricsUrl!)).text()));
  const series = pages.join("").matchAll(/^tidemark_topic_isr_changes_total\{.*"shrink".*\} (\d+)/gm);
  return series.reduce((sum, [, count]) => sum + Number(count), 0);
}

/** Writes to all topics at once, beside a producer of another topic. */
async function burst(running: Running, sequence: number): Promise<string> {
  const other = `other-${sequence}`;
  await makeTopic(running.brokers[0]!, { name: other, partitions: 1, replicas: Math.min(3, BROKERS) });
  await writeToEach(running, other);
  const write = secondsOf(async () => {
    await Promise.all(TOPICS.map((name) => writeToEach(running, name, sequence)));
  });
  let longestMs = 0;
  for (let probe = 1; (await Promise.race([write, sleep(PROBE_MS)])) === undefined; probe++) {
    const startMs = nowMs();
    await writeToEach(running, other, probe);
    longestMs = Math.max(longestMs, nowMs() - startMs);
  }
  const shrinks = await isrShrinks(running);
  return `${await write} s (${shrinks} ISR shrinks; another topic waited up to ${Math.round(longestMs)} ms)`;
}

async function topicByTopic(running: Running, sequence: number): Promise<string> {
  const seconds = await secondsOf(async () => {
    for (const name of TOPICS) await writeToEach(running, name, sequence);
  });
  return `${seconds} s`;
}

async function measure(running: Running, directory: string, restarts: number): Promise<string> {
  const { brokers } = running;
  const pids = brokers.map(({ pid }) => pid);
  const replicas = Math.min(3, BROKERS);
  for (const name of TOPICS) await makeTopic(brokers[0]!, { name, partitions: PARTITIONS, replicas });
  const idle = values.idle ? `${await idleCost(pids)}; ` : "";
  const write = await (values.burst ? burst : topicByTopic)(running, restarts);
  const stop = await secondsOf(() => end(pids, STOP_MS_MAX));
  const unclean = brokers.find(({ id }) => !existsSync(path.join(directory, "data", `broker-${id}`, CLEAN_STOP_NAME)));
  if (unclean !== undefined) throw new Error(`broker ${unclean.id} did not stop cleanly`);
  return `${idle}first write to each partition ${write}; clean stop ${stop} s`;
}

const usage = "name a commit of this clone, as in: make bench-partitions BASE=main";
const checkouts = { there: baseCheckout(positionals[0], { usage }), here: root };
killStartedAtExit();
// Not between runs: ext4 without a journal skips recently freed inodes, which slows down the creation of files.
process.on("exit", () => rmSync(DIRECTORY, { recursive: true, force: true }));
const held = await holdMemory(path.dirname(DIRECTORY));
say(held.says);
// In this order, a steady drift of the machine affects both sides equally.
const SIDES = ["there", "here", "here", "there"] as const;
for (let run = 0; run < RUNS; run++) {
  const side = SIDES[run % SIDES.length]!;
  const directory = path.join(DIRECTORY, `run-${run}`);
  for (let restarts = 0; restarts <= RESTARTS; restarts++) {
    const options = { restartsBrokers: false, brokers: BROKERS, keepsData: restarts > 0 };
    const running = await tidemarkOf(checkouts[side]).start(directory, options);
    try {
      say(`${side}${restarts > 0 ? `, restart ${restarts}` : ""}: ${await measure(running, directory, restarts)}`);
    } finally {
      await running.stop({ keepsData: true });
    }
  }
}
held.release();
