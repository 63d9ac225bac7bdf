import { availableParallelism } from "node:os";
import { type Counters, counterNames, noCounts } from "./oracle/facts.ts";
import { inParallel, runChild } from "./pool.ts";
import { findInjectedBug } from "./plants.ts";
import { injectedBugs } from "./plants/plants.ts";
import { type KnownSeed, seeds, tieredSeeds } from "./seeds.ts";

/*
 * node test/simulation/ci.ts [SEEDS] [FIRST]
 * Runs the seeds that once found bugs, then SEEDS fresh ones (2,000), in as many processes as there are cores, and
 * checks that over all of them enough happened for silence to mean something. It does the same with 15 % as many
 * seeds `--with tiering`. Last, every planted bug must be found.
 */

/** What must have happened at least, over 2,000 seeds. */
const LEAST_OF_2000: Partial<Counters> = {
  elections: 5000,
  electionsFromElr: 1000,
  waitsForAll: 200,
  truncations: 1000,
  duplicateAnswers: 1000,
  takeovers: 500,
  unknownCommits: 200,
  reassigned: 3000,
  cancelled: 500,
  removedReplicas: 3000,
  retired: 8000,
  deletions: 2000,
  cleanings: 20_000,
  cleanedRecords: 1_000_000,
  expiredTombstones: 20_000,
  interruptedCleanings: 200,
  generations: 12_000,
  offsetCommits: 150_000,
  offsetFetches: 30_000,
  newOwners: 3000,
  memberCommits: 25_000,
  sharedRecords: 150_000,
  coordinatorMoves: 4000,
  transactions: 15_000,
  abortedTransactions: 2000,
  fencedRequests: 1000,
  repeatedRequests: 1000,
  stablePositions: 10_000,
  markedOffsets: 2000,
  epochOverflows: 100,
  heldLocks: 5000,
  readOfFollowers: 500_000,
  diskFaults: 5000,
  damagedBatches: 20_000,
  failedReplicas: 500,
};
const TIERED_SHARE = 0.15;
/** The same over 2,000 seeds with tiering. */
const LEAST_OF_2000_TIERED: Partial<Counters> = {
  remoteSegments: 80_000,
  deletedRemoteSegments: 8000,
  cleanedRemoteRecords: 200_000,
  droppedSegments: 150_000,
  remoteReads: 150_000,
  remoteLookups: 100_000,
  fastRestarts: 2500,
  fencedManifests: 200,
  storeChecks: 800,
  failedStoreCalls: 25_000,
};
/** What each ordinary seed must have by itself. */
const LEAST_A_SEED = { virtualMs: 60_000, ackedRecords: 2000, faults: 10 } as const;
/** Each child pays for optimizing the product's code again, which takes as long as about ten seeds. */
const SEEDS_A_CHILD = 100;

interface SeedLine {
  readonly seed: number;
  readonly virtualMs: number;
  readonly events: number;
  readonly counters: Counters;
}

class Tally {
  readonly total = noCounts();
  readonly problems: string[] = [];
  seeds = 0;
  events = 0;
  readonly #startMs = performance.now();
  readonly #isTiered: boolean;

  constructor({ isTiered }: { isTiered: boolean }) {
    this.#isTiered = isTiered;
  }

  take(line: string): void {
    if (!line.startsWith("{")) {
      if (/^seed \d+(:| breaks)/.test(line)) this.#fail(this.#isTiered ? `with tiering, ${line}` : line);
      return;
    }
    const { seed, virtualMs, counters, events } = JSON.parse(line) as SeedLine;
    this.seeds++;
    this.events += events;
    for (const name of counterNames) this.total[name] += counters[name];
    if (counters.outsideFaultModel > 0 || this.#isTiered) return;
    if (virtualMs < LEAST_A_SEED.virtualMs) this.#fail(`seed ${seed} ran ${virtualMs} ms only`);
    if (counters.ackedRecords < LEAST_A_SEED.ackedRecords) this.#fail(`seed ${seed}: ${counters.ackedRecords} acked`);
    if (counters.faults < LEAST_A_SEED.faults) this.#fail(`seed ${seed}: ${counters.faults} faults`);
    if (this.seeds % 100 === 0) this.print();
  }

  #fail(problem: string): void {
    this.problems.push(problem);
    process.stdout.write(`${problem}\n`);
  }

  print(): void {
    const seconds = ((performance.now() - this.#startMs) / 1000).toFixed(0);
    const counts = counterNames.map((name) => `${name} ${this.total[name]}`).join(", ");
    process.stdout.write(`${this.seeds} seeds, ${seconds} s, ${this.events} events: ${counts}\n`);
  }

  checkTotals(wanted: number): void {
    if (this.seeds < wanted) this.problems.push(`${this.seeds} of ${wanted} seeds came to an end`);
    for (const [name, least] of Object.entries(this.#isTiered ? LEAST_OF_2000_TIERED : LEAST_OF_2000)) {
      const needed = Math.ceil((least * wanted) / 2000);
      const seen = this.total[name as keyof Counters];
      if (seen < needed) this.problems.push(`${name}: ${seen}, at least ${needed} must be seen`);
    }
  }
}

/** Shares the seeds that once found bugs and the fresh ones out among child processes. */
function jobsOf(tally: Tally, what: { known: readonly KnownSeed[]; first: number; count: number; args: string[] }) {
  const fresh = Array.from({ length: what.count }, (_, at) => what.first + at);
  const all = [...new Set([...what.known.map(({ seed }) => seed), ...fresh])];
  const childCount = Math.max(availableParallelism(), Math.round(all.length / SEEDS_A_CHILD));
  return Array.from({ length: Math.min(childCount, all.length) }, (_, child) => () => {
    const own = all.filter((_seed, at) => at % childCount === child);
    return runChild(["--seed", own.join(), ...what.args, "--json", "--keep-going"], (line) => tally.take(line));
  });
}

async function main(): Promise<void> {
  const [wanted = 2000, first = 1] = process.argv.slice(2).map(Number);
  const [tally, tiered] = [new Tally({ isTiered: false }), new Tally({ isTiered: true })];
  const tieredCount = Math.ceil(wanted * TIERED_SHARE);
  const ordinary = seeds.filter(({ isDense }) => isDense !== true);
  const jobs = [
    ...jobsOf(tally, { known: ordinary, first, count: wanted, args: [] }),
    ...jobsOf(tiered, { known: tieredSeeds, first, count: tieredCount, args: ["--with", "tiering"] }),
  ];
  const dense = seeds.filter(({ isDense }) => isDense === true).map(({ seed }) => seed);
  const denseArgs = ["--seed", dense.join(), "--with", "damage", "--quiet", "--keep-going"];
  if (dense.length > 0) jobs.push(() => runChild(denseArgs, (line) => tally.take(line)));
  await inParallel(jobs, availableParallelism());
  tally.print();
  tally.checkTotals(wanted);
  tiered.print();
  tiered.checkTotals(tieredCount);
  tally.problems.push(...tiered.problems);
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
