import { availableParallelism } from "node:os";
import { inParallel, runChild } from "./pool.ts";
import { findInjectedBug } from "./plants.ts";
import { injectedBugs } from "./plants/plants.ts";
import { seeds, tieredSeeds } from "./seeds.ts";
import { jobsOf, Tally } from "./tally.ts";

/*
 * node test/simulation/ci.ts [SEEDS] [FIRST]
 * Runs the seeds that once found bugs, then SEEDS fresh ones (2,000), in as many processes as there are cores, and
 * checks that over all of them enough happened for silence to mean something. It does the same with 15 % as many
 * seeds `--with tiering`, 15 % `--with outages`, and 1 % `--with backup`. Last, every planted bug must be found.
 */

const TIERED_SHARE = 0.15;
const OUTAGES_SHARE = 0.15;
const BACKED_UP_SHARE = 0.01;

async function main(): Promise<void> {
  const [wanted = 2000, first = 1] = process.argv.slice(2).map(Number);
  const [tally, tiered, backedUp] = [new Tally("ordinary"), new Tally("tiering"), new Tally("backup")];
  const [outages, outagesCount] = [new Tally("outages"), Math.ceil(wanted * OUTAGES_SHARE)];
  const backedUpCount = Math.ceil(wanted * BACKED_UP_SHARE);
  const tieredCount = Math.ceil(wanted * TIERED_SHARE);
  const ordinary = seeds.filter(({ isDense }) => isDense !== true);
  const jobs = [
    ...jobsOf(tally, { known: ordinary, first, count: wanted, args: [] }),
    ...jobsOf(tiered, { known: tieredSeeds, first, count: tieredCount, args: ["--with", "tiering"] }),
    ...jobsOf(outages, { known: [], first, count: outagesCount, args: ["--with", "outages"] }),
    ...jobsOf(backedUp, { known: [], first, count: backedUpCount, args: ["--with", "backup"] }),
  ];
  const dense = seeds.filter(({ isDense }) => isDense === true).map(({ seed }) => seed);
  const denseArgs = ["--seed", dense.join(), "--with", "damage", "--quiet", "--keep-going"];
  if (dense.length > 0) jobs.push(() => runChild(denseArgs, (line) => tally.take(line)));
  await inParallel(jobs, availableParallelism());
  tally.print();
  tally.checkTotals(wanted);
  tiered.print();
  tiered.checkTotals(tieredCount);
  outages.print();
  outages.checkTotals(outagesCount);
  backedUp.print();
  backedUp.checkTotals(backedUpCount);
  tally.problems.push(...tiered.problems, ...outages.problems, ...backedUp.problems);
  const findings = await inParallel(
    injectedBugs.map((bug) => () => findInjectedBug(bug)),
    availableParallelism(),
  );
  for (const { name, found } of findings) {
    if (found === null) tally.problems.push(`planted bug ${name} was not found`);
    else process.stdout.write(`planted ${name}: ${found}\n`);
  }
  for (const problem of tally.problems) process.stdout.write(`FAILED ${problem}\n`);
  if (tally.problems.length > 0) process.exitCode = 1;
}

await main();
