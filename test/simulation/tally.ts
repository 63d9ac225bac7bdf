import { availableParallelism } from "node:os";
import { type Counters, counterNames, noCounts } from "./oracle/facts.ts";
import { describeLostRecords, type LostRecords, lossCauses, noLostRecords } from "./oracle/ledger.ts";
import { runChild } from "./pool.ts";
import type { KnownSeed } from "./seeds.ts";
import { describeThresholds, type ThresholdCounts } from "./thresholds/lowering.ts";
import { THRESHOLDS } from "./thresholds/thresholds.ts";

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
  multiPartitionFetches: 50_000,
  diskFaults: 5000,
  damagedBatches: 20_000,
  failedReplicas: 500,
  demotions: 1000,
  demotedFollowers: 500,
};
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
/** The same over 2,000 seeds with backup. */
const LEAST_OF_2000_BACKED_UP: Partial<Counters> = {
  restorePoints: 40_000,
  expiredPoints: 20_000,
  verifiedPoints: 8000,
  restores: 15_000,
  chainedRestores: 500,
  topicRestores: 1000,
  restoreFaults: 10_000,
  restoredRecords: 5_000_000,
  restoredTransactions: 50_000,
  restoredOffsets: 10_000,
};
/** The same over 2,000 seeds with outages. */
const LEAST_OF_2000_WITH_OUTAGES: Partial<Counters> = {
  outages: 3000,
  waitsForAll: 4000,
  expiredWaits: 200,
  syncedTransactions: 2000,
  excusedTransactions: 500,
};
/** The same over 2,000 seeds with healing. */
const LEAST_OF_2000_WITH_HEALING: Partial<Counters> = { healingMoves: 1500, rebalancingMoves: 800, goneBrokers: 100 };
const leastOfForms = {
  healing: LEAST_OF_2000_WITH_HEALING,
  outages: LEAST_OF_2000_WITH_OUTAGES,
  ordinary: LEAST_OF_2000,
  tiering: LEAST_OF_2000_TIERED,
  backup: LEAST_OF_2000_BACKED_UP,
  degradation: { demotions: 800, demotedFollowers: 1500, secondFailures: 100 },
  // `checkTotals` requires that every threshold was reached.
  "small-thresholds": {},
  // CI runs few seeds of a combination, so these only show that both modes were active.
  "healing+outages": { healingMoves: 300, outages: 2000 },
  "healing+damage": { healingMoves: 300, diskFaults: 5000 },
  "tiering+outages": { remoteSegments: 20_000, outages: 2000 },
  schemas: {
    schemaIds: 60_000,
    schemaLookups: 200_000,
    deletedSchemas: 8000,
    importedSchemas: 400,
    rewrittenRegistries: 250,
  },
  "schemas+outages": { schemaIds: 30_000, outages: 2000 },
  "schemas+backup": { restoredSchemas: 100_000, repeatedRestores: 1000 },
  mirror: {
    mirroredRecords: 200_000,
    mirroredOutcomes: 20_000,
    promotions: 2000,
    collidingProducers: 4000,
    promotedSequences: 4000,
  },
  "mirror+damage": { mirroredRecords: 100_000, diskFaults: 5000 },
  "mirror+outages": { mirroredRecords: 100_000, outages: 2000 },
  "mirror+tiering": { mirroredRecords: 100_000, remoteSegments: 20_000 },
  "mirror+backup": { mirroredRecords: 100_000, restoredMirrors: 1000 },
  "dead-letters": { deadLetters: 150_000 },
  "dead-letters+outages": { deadLetters: 80_000, outages: 2000 },
  wal: { walCommits: 200_000, walWraps: 4000, walReplays: 2000, tornLogs: 1000, outages: 2000 },
  "wal+damage": { walCommits: 200_000, walReplays: 2000, walFaults: 400, diskFaults: 5000 },
  upgrades: { syncingStarts: 2000, syncingEnds: 2000, powerLosses: 4000 },
};
type Form = keyof typeof leastOfForms;
/** What each ordinary seed must have by itself. */
const LEAST_A_SEED = { virtualMs: 60_000, ackedRecords: 2000, faults: 10 } as const;
/** Each child pays for optimizing the product's code again, which takes as long as about ten seeds. */
const SEEDS_A_CHILD = 100;
const RARE_THRESHOLD_SEEDS_MIN = 100;

interface SeedLine {
  readonly seed: number;
  readonly virtualMs: number;
  readonly events: number;
  readonly counters: Counters;
  readonly lost: LostRecords;
  readonly thresholds: ThresholdCounts;
}

/** Sums up what the seeds of one form have done, and checks that it was enough for silence to mean something. */
export class Tally {
  readonly total = noCounts();
  readonly problems: string[] = [];
  seeds = 0;
  events = 0;
  readonly #lost = noLostRecords();
  readonly #thresholds: ThresholdCounts = {};
  readonly #startMs = performance.now();
  readonly #form: Form;

  constructor(form: Form) {
    this.#form = form;
  }

  /** Runs seeds in a child process. `form` has the options that select the modes. Only `--json` adds to the totals. */
  async run(
    seeds: readonly number[],
    { form, output }: { form: readonly string[]; output: "--json" | "--quiet" },
  ): Promise<void> {
    const args = ["--seed", seeds.join(), ...form, output, "--keep-going"];
    const { lines } = await runChild(args, (line) => this.#take(line, form));
    // The child prints this count last, so a child that died has not printed it.
    if (!/^\d+ failing seeds/.test(lines.at(-1) ?? "")) this.#fail(`the simulator died: ${args.join(" ")}`);
  }

  #take(line: string, args: readonly string[]): void {
    if (!line.startsWith("{")) {
      const [, seed] = /^seed (\d+)(?::| breaks)/.exec(line) ?? [];
      const variables = args.length === 0 ? "" : ` ARGS="${args.join(" ")}"`;
      if (seed !== undefined) this.#fail(`${line}\n  to repeat: make sim SEED=${seed}${variables}`);
      return;
    }
    const { seed, virtualMs, counters, events, lost, thresholds } = JSON.parse(line) as SeedLine;
    this.seeds++;
    this.events += events;
    for (const name of counterNames) this.total[name] += counters[name];
    for (const cause of lossCauses) this.#lost[cause] += lost[cause];
    for (const [name, count] of Object.entries(thresholds)) {
      this.#thresholds[name] = (this.#thresholds[name] ?? 0) + count;
    }
    if (this.#form !== "ordinary") return;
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
    process.stdout.write(`${describeLostRecords(this.#lost)}\n`);
    if (this.#form === "small-thresholds") process.stdout.write(`${describeThresholds(this.#thresholds)}\n`);
  }

  checkTotals(wanted: number): void {
    if (this.seeds < wanted) this.problems.push(`${this.seeds} of ${wanted} seeds came to an end`);
    for (const [name, least] of Object.entries(leastOfForms[this.#form])) {
      const needed = Math.ceil((least * wanted) / 2000);
      const seen = this.total[name as keyof Counters];
      if (seen < needed) this.problems.push(`${name}: ${seen}, at least ${needed} must be seen`);
    }
    if (this.#form !== "small-thresholds") return;
    for (const [name, { isRare }] of Object.entries(THRESHOLDS)) {
      const isRequired = isRare !== true || wanted >= RARE_THRESHOLD_SEEDS_MIN;
      if (isRequired && !(name in this.#thresholds)) this.problems.push(`no seed has reached the threshold ${name}`);
    }
  }
}

/** Shares the seeds that once found bugs and the fresh ones out among child processes. */
export function jobsOf(
  tally: Tally,
  what: { known: readonly KnownSeed[]; first: number; count: number; args: string[]; minChildren?: number },
) {
  const fresh = Array.from({ length: what.count }, (_, at) => what.first + at);
  const all = [...new Set([...what.known.map(({ seed }) => seed), ...fresh])];
  const childCount = Math.max(what.minChildren ?? availableParallelism(), Math.round(all.length / SEEDS_A_CHILD));
  return Array.from({ length: Math.min(childCount, all.length) }, (_, child) => () => {
    const own = all.filter((_seed, at) => at % childCount === child);
    return tally.run(own, { form: what.args, output: "--json" });
  });
}
