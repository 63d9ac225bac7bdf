import path from "node:path";
import { parseArgs } from "node:util";
import { releasedCheckout } from "#testing/checkout.ts";
import { injectBug } from "../plants/hook.ts";
import type { StoreRunOptions } from "./run.ts";

/*
 * node test/simulation/store/main.ts [--seed N] [--seeds M] [--plant NAME] [--trace] [--quiet]
 *   [--from COMMIT]  also run the store of that release
 * Runs M seeds from N on; exit code 1 at the first that breaks an invariant. The same seed always runs the same.
 */

/** In so many seeds everything that is counted must have happened. */
const EVENTFUL_SEEDS = 20;

const flag = { type: "boolean", default: false } as const;
const text = { type: "string" } as const;
const one = { type: "string", default: "1" } as const;
const { values } = parseArgs({
  options: { seed: one, seeds: one, plant: text, from: text, trace: flag, quiet: flag },
});

const inWords = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .map((entry) => entry.join(" "))
    .join(", ");

async function releasedStore(commit: string): Promise<NonNullable<StoreRunOptions["peer"]>> {
  const module = await import(path.join(releasedCheckout(commit), "operator/adapters/kubernetes/shard-store.ts"));
  return module.ShardStore;
}

async function main(): Promise<number> {
  if (values.plant !== undefined) injectBug(values.plant);
  const { StoreRun, noStoreCounts } = await import("./run.ts");
  const options = {
    ...(values.from === undefined ? {} : { peer: await releasedStore(values.from) }),
    trace: values.trace ? console.log : null,
  };
  const total = noStoreCounts();
  const names = Object.keys(total) as (keyof typeof total)[];
  const [first, count] = [Number(values.seed), Number(values.seeds)];
  for (let seed = first; seed < first + count; seed++) {
    const run = new StoreRun(seed, options);
    await new Promise<void>((resolve) => setImmediate(() => resolve(run.execute())));
    const { violation } = run.oracle;
    if (violation !== null) {
      const atMs = Math.round(run.scheduler.nowUs / 1000);
      console.log(`seed ${seed} breaks invariant ${violation.invariant} at ${atMs} ms: ${violation.text}`);
      return 1;
    }
    for (const name of names) total[name] += run.counts[name];
    if (!values.quiet) console.log(`seed ${seed} digest ${run.scheduler.digest}: ${inWords(run.counts)}`);
  }
  console.log(`${count} seeds of the store: ${inWords(total)}`);
  const unseen = names.filter((name) => total[name] === 0);
  if (count < EVENTFUL_SEEDS || unseen.length === 0) return 0;
  console.log(`FAILED: there were no ${unseen.join(", ")}`);
  return 1;
}

process.exitCode = await main();
