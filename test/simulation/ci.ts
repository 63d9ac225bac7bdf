import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { inParallel } from "./pool.ts";
import { findInjectedBug, type SearchResult } from "./plants.ts";
import { injectedBugs } from "./plants/plants.ts";
import { knownSeedsOf } from "./seeds.ts";
import { jobsOf, Tally } from "./tally.ts";

/*
 * node test/simulation/ci.ts [SEEDS] [FIRST] [--no-plants]
 * Runs the seeds that once found bugs, then SEEDS fresh ones (2,000), in as many processes as there are cores, and
 * checks that over all of them enough happened for silence to mean something. It does the same for each further form
 * in `SHARES`. Last, every planted bug must be found, unless `--no-plants` is given.
 */

/** The seeds of each further form, as a share of the ordinary seeds. A `+` combines two modes of `--with`. */
const SHARES = [
  ["tiering", 0.1],
  ["outages", 0.13],
  ["healing", 0.1],
  ["backup", 0.1],
  ["degradation", 0.36],
  ["small-thresholds", 0.05],
  ["healing+outages", 0.03],
  ["healing+damage", 0.03],
  ["tiering+outages", 0.03],
  ["schemas", 0.02],
  ["schemas+outages", 0.02],
  ["schemas+backup", 0.01],
  ["mirror", 0.0125],
  ["mirror+damage", 0.0075],
  ["mirror+outages", 0.01],
  ["mirror+tiering", 0.01],
  ["mirror+backup", 0.01],
  ["dead-letters", 0.03],
  ["dead-letters+outages", 0.01],
  ["wal", 0.03],
  ["wal+damage", 0.05],
  ["upgrades", 0.05],
] as const;

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ options: { "no-plants": { type: "boolean" } }, allowPositionals: true });
  const [wanted = 2000, first = 1] = positionals.map(Number);
  const tally = new Tally("ordinary");
  const forms = SHARES.map(([form, share]) => ({ form, own: new Tally(form), count: Math.ceil(wanted * share) }));
  // The further forms share the cores, because each child has to optimize the code again.
  const minChildren = Math.ceil(availableParallelism() / forms.length);
  const jobs: (() => Promise<unknown>)[] = [
    ...jobsOf(tally, { known: knownSeedsOf([]), first, count: wanted, args: [] }),
    ...forms.flatMap(({ form, own, count }) => {
      const args = form.split("+").flatMap((mode) => ["--with", mode]);
      return jobsOf(own, { known: knownSeedsOf(form.split("+")), first, count, args, minChildren });
    }),
  ];
  const dense = knownSeedsOf(["damage"]).map(({ seed }) => seed);
  jobs.push(() => tally.run(dense, { form: ["--with", "damage"], output: "--quiet" }));
  // The plants are short jobs, which keep all cores busy while the last seeds run.
  const findings: SearchResult[] = [];
  const bugs = values["no-plants"] === true ? [] : injectedBugs;
  for (const bug of bugs) jobs.push(async () => findings.push(await findInjectedBug(bug)));
  await inParallel(jobs, availableParallelism());
  tally.print();
  tally.checkTotals(wanted);
  for (const { own, count } of forms) {
    own.print();
    own.checkTotals(count);
    tally.problems.push(...own.problems);
  }
  for (const { name, found } of findings) {
    if (found === null) tally.problems.push(`planted bug ${name} was not found`);
    else process.stdout.write(`planted ${name}: ${found}\n`);
  }
  for (const problem of tally.problems) process.stdout.write(`FAILED ${problem}\n`);
  if (tally.problems.length > 0) process.exitCode = 1;
}

await main();
