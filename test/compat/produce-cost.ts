/*
 * node test/compat/produce-cost.ts COMMIT [PAIRS]
 * Compares what idempotent produce and fetch cost the brokers of this checkout and those of another commit, in
 * alternating pairs. Exit code 1 when this checkout is slower by more than the spread of the pairs.
 */
import { spawnSync } from "node:child_process";
import path from "node:path";
import { backlogCost } from "../../bench/workloads/backlog-cost.ts";
import { say } from "../../bench/figures/context.ts";
import { root } from "../../bench/systems/jars.ts";
import { holdMemory } from "../../bench/measurement/memory.ts";
import { nodeLoad } from "../../bench/workloads/node-load.ts";
import { deleteTopic } from "../../bench/protocol/requests.ts";
import { percentile, summarise } from "../../bench/measurement/statistics.ts";
import { killStartedAtExit, makeTopic, type Running, withConnection } from "../../bench/systems/system.ts";
import { tidemarkOf } from "../../bench/systems/tidemark-system.ts";
import { releasedCheckout } from "./checkout.ts";

/** Resolves to records per broker CPU-second. */
type Cost = (running: Running, topic: string, windowMs: number) => Promise<number>;

const produceCost =
  (load: { batchBytes: number; producers: number }): Cost =>
  async (running, topic, windowMs) => {
    const shape = { ...load, topic, recordBytes: 1024, lingerMs: 0, isIdempotent: true };
    const { records, brokerCpuSeconds } = await nodeLoad(running, shape, { warmUpMs: 700, windowMs });
    return records / brokerCpuSeconds;
  };

const LOADS: readonly { name: string; cost: Cost }[] = [
  { name: "1 KB records in 128 KiB batches", cost: produceCost({ batchBytes: 131_072, producers: 1 }) },
  { name: "1 KB records unbatched", cost: produceCost({ batchBytes: 0, producers: 2 }) },
  { name: "fetches of a backlog in 16 KiB batches", cost: backlogCost },
];
const WINDOW_MS = 2000;
const WARM_UP_MS = 5000;
/** Two processes of the same code differ, too. New ones after so many pairs bring that into the spread. */
const PAIRS_PER_START = 5;
const FOLDER = path.join(root, ".cache", "bench");

/** Records for each second of the brokers' processor time. */
interface Pair {
  readonly load: string;
  readonly base: number;
  readonly here: number;
}

let topics = 0;

async function measure(running: Running, load: (typeof LOADS)[number], windowMs: number): Promise<number> {
  const [topic, broker] = [`load-${++topics}`, running.brokers[0]!];
  await makeTopic(broker, { name: topic, partitions: 6 });
  const cost = await load.cost(running, topic, windowMs);
  await withConnection(broker, (connection) => deleteTopic(connection, topic));
  return cost;
}

/** The pairs with numbers from `first` up to `end`, on brokers that are started for them. */
async function* pairsOf(checkout: string, { first, end }: { first: number; end: number }): AsyncGenerator<Pair> {
  await using started = new AsyncDisposableStack();
  const start = async (code: string, name: string): Promise<Running> =>
    started.adopt(await tidemarkOf(code).start(path.join(FOLDER, name)), (running) => running.stop());
  const sides = { base: await start(checkout, "base"), here: await start(root, "here") };
  for (const load of LOADS) {
    for (const running of Object.values(sides)) await measure(running, load, WARM_UP_MS);
    for (let number = first; number < end; number++) {
      const pair = { load: load.name, base: 0, here: 0 };
      const order = number % 2 === 0 ? (["base", "here"] as const) : (["here", "base"] as const);
      for (const side of order) pair[side] = await measure(sides[side], load, WINDOW_MS);
      say(`${load.name}, pair ${number + 1}: ${Math.round(pair.base)} there, ${Math.round(pair.here)} here`);
      yield pair;
    }
  }
}

/** The spread is the middle half of the pairs' ratios. Returns whether this checkout is slower. */
function report(load: string, pairs: readonly Pair[]): boolean {
  const ratios = pairs.map(({ base, here }) => here / base).sort((one, other) => one - other);
  const [low, high] = [percentile(ratios, 0.25), percentile(ratios, 0.75)];
  const medianOf = (side: "base" | "here"): number => Math.round(summarise(pairs.map((pair) => pair[side])).median);
  const verdict = high < 1 ? "SLOWER" : low > 1 ? "faster" : "no difference beyond the spread";
  const spread = `middle half of ${pairs.length} pairs: ${low.toFixed(3)} … ${high.toFixed(3)}`;
  say(`${load}: ${medianOf("base")} records per broker CPU-second there, ${medianOf("here")} here`);
  say(`  ${summarise(ratios).median.toFixed(3)} × (${spread}): ${verdict}`);
  return high < 1;
}

async function main([base = "", countText = "20"]: readonly string[]): Promise<number> {
  const count = Number(countText);
  const commit = spawnSync("git", ["rev-parse", "--verify", `${base}^{commit}`], { cwd: root, encoding: "utf8" });
  if (commit.status !== 0 || !Number.isInteger(count) || count < 1) {
    process.stderr.write("name a commit of this clone, as in: make bench-against BASE=main PAIRS=20\n");
    return 2;
  }
  const checkout = releasedCheckout(commit.stdout.trim());
  const held = await holdMemory(FOLDER);
  say(held.says);
  const pairs: Pair[] = [];
  for (let first = 0; first < count; first += PAIRS_PER_START) {
    const end = Math.min(count, first + PAIRS_PER_START);
    for await (const pair of pairsOf(checkout, { first, end })) pairs.push(pair);
  }
  held.release();
  const byLoad = Map.groupBy(pairs, ({ load }) => load);
  return [...byLoad].map(([load, ofLoad]) => report(load, ofLoad)).includes(true) ? 1 : 0;
}

killStartedAtExit();
process.exitCode = await main(process.argv.slice(2));
