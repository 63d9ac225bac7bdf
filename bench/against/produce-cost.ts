/*
 * node bench/main.ts against COMMIT [LOAD...]
 * Compares the broker CPU time of this checkout with that of another commit.
 * bench/README.md describes the method.
 * Exit code 1 when this checkout is slower.
 */
import { rmSync } from "node:fs";
import path from "node:path";
import { Argument, Command } from "commander";
import { root } from "../../test/harness/root.ts";
import { ClusterPair, type Costs } from "../cost/cluster-pair.ts";
import { type LoadName, LOADS } from "../cost/loads.ts";
import { say } from "../figures/context.ts";
import { withStableLeaders } from "../../test/harness/measurement/leader-change.ts";
import { keepToOneCpu } from "../../test/harness/measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { meanRatio, summarise } from "../../test/harness/measurement/statistics.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";
import { positive } from "../tiering/run-parts.ts";
import { baseCheckout } from "./base-checkout.ts";

const DEFAULT_LOADS: readonly LoadName[] = ["batches", "unbatched", "backlog"];
/** Without this minimum, one in seven runs of three loads would find a difference between a commit and itself. */
const DIFFERENCE_MIN = 0.01;
const DIRECTORY = path.join(root, ".cache", "bench", `against-${process.pid}`);

interface Options {
  readonly pairs: number;
  readonly slices: number;
  readonly unmeasured?: number;
  readonly plant?: number;
  readonly pin: boolean;
}

/** Returns whether this checkout is slower. */
function report(title: string, pairs: readonly Costs[]): boolean {
  const { mean, low, high } = meanRatio(pairs.map(({ base, here }) => here / base));
  const total = meanRatio(pairs.map(({ totalRatio }) => totalRatio)).mean;
  const medianOf = (side: "base" | "here"): string => summarise(pairs.map((pair) => pair[side])).median.toFixed(1);
  const isSlower = low > 1 && mean > 1 + DIFFERENCE_MIN;
  const verdict = isSlower ? "SLOWER" : high < 1 && mean < 1 - DIFFERENCE_MIN ? "faster" : "no difference found";
  say(`${title}: ${medianOf("base")} µs of broker CPU time per request there, ${medianOf("here")} here`);
  say(`  ${mean.toFixed(3)} × (95 % confidence interval: ${low.toFixed(3)} … ${high.toFixed(3)}): ${verdict}`);
  say(`  ${total.toFixed(3)} × in total, with rare work such as garbage collection, and with the machine's noise`);
  return isSlower;
}

/** Two processes of the same code differ too, so every pair has new clusters, and counts as one observation. */
async function compare(name: LoadName, base: string, { pairs, slices, unmeasured, plant }: Options): Promise<boolean> {
  const [measured, planted]: [Costs[], Costs[]] = [[], []];
  const measurePair = async (number: number): Promise<void> => {
    const options = { checkouts: { base, here: root }, directory: DIRECTORY, number, maySlowDown: plant !== undefined };
    await using pair = new ClusterPair({ ...options, unmeasuredSlices: unmeasured });
    await pair.start(LOADS[name]);
    const costs = await pair.measure(slices);
    measured[number] = costs;
    const ratios = `${(costs.here / costs.base).toFixed(3)} ×, ${costs.totalRatio.toFixed(3)} × in total`;
    say(`${name}, pair ${number + 1}: ${costs.base.toFixed(1)} µs there, ${costs.here.toFixed(1)} here: ${ratios}`);
    if (plant === undefined) return;
    await pair.slowDown(plant);
    planted.push(await pair.measure(slices));
    say(`  slowed down: ${planted.at(-1)!.base.toFixed(1)} µs there, ${planted.at(-1)!.here.toFixed(1)} here`);
  };
  for (let number = 0; number < pairs; number++) {
    await withStableLeaders(
      () => measurePair(number),
      ({ message }) => say(`${name}, pair ${number + 1}: discarded, because a leader changed: ${message}`),
    );
  }
  // One pair has no confidence interval, and so no verdict.
  if (pairs === 1) return false;
  const isSlower = report(LOADS[name].description, measured);
  if (plant !== undefined) report(`with a planted slowdown of ${plant} %`, planted);
  return isSlower;
}

const command: Command = new Command("make bench-against")
  .argument("<commit>", "compare with this commit (BASE)")
  .addArgument(
    new Argument("[loads...]", `measure these loads (default: ${DEFAULT_LOADS.join(" ")})`).choices(Object.keys(LOADS)),
  )
  .option("--pairs <count>", "start this many pairs of clusters for each load (PAIRS)", positive, 4)
  .option("--slices <count>", "measure this many slices on each cluster", positive, 400)
  .option("--unmeasured <count>", "run this many slices first (default: depends on the load)", positive)
  .option("--plant <percent>", "measure each pair again with this checkout slowed down, to test the method", positive)
  .option("--no-pin", "do not pin free memory")
  .parse();
const options = command.opts<Options>();
const [revision, ...loads] = command.args;
const usage = "name a commit of this clone and a number of pairs, as in: make bench-against BASE=main PAIRS=4";
if (!Number.isInteger(options.pairs)) command.error(usage, { exitCode: 2 });
killStartedAtExit();
const checkout = baseCheckout(revision, { usage });
const held = options.pin ? await holdMemory(DIRECTORY) : null;
say(held?.says ?? "free memory is not pinned");
keepToOneCpu();
try {
  for (const name of loads.length > 0 ? (loads as LoadName[]) : DEFAULT_LOADS) {
    if (await compare(name, checkout, options)) process.exitCode = 1;
  }
} finally {
  held?.release();
  rmSync(DIRECTORY, { recursive: true, force: true });
}
