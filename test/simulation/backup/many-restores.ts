import { availableParallelism } from "node:os";
import { inParallel } from "../pool.ts";
import { jobsOf, Tally } from "../tally.ts";
import { RESTORES_IN_RUN } from "./backup-plan.ts";

/*
 * node test/simulation/backup/many-restores.ts [COUNT] [FIRST]
 * Runs as many seeds `--with backup` as COUNT restores (1,000) take, in as many processes as there are cores.
 */

const [restores = 1000, first = 1] = process.argv.slice(2).map(Number);
const count = Math.ceil(restores / RESTORES_IN_RUN);
const tally = new Tally("backup");
await inParallel(jobsOf(tally, { known: [], first, count, args: ["--with", "backup"] }), availableParallelism());
tally.print();
tally.checkTotals(count);
for (const problem of tally.problems) process.stdout.write(`FAILED ${problem}\n`);
if (tally.problems.length > 0) process.exitCode = 1;
