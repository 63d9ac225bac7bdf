import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { FLUSH_INTERVAL_KEY, UNSYNCED } from "#contract/sync-default.ts";
import { ThreadClock } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { canBePackaged } from "../../test/harness/systems/packaged.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import type { CostLoad, Driver } from "./loads.ts";

const SIDES = ["base", "here"] as const;
type Side = (typeof SIDES)[number];

/** Slices that let the brokers adapt from the requests of the warm-up to the measured ones. */
const UNMEASURED_SLICES = 50;

/** Broker CPU time for each request, in microseconds. */
export interface Costs extends Record<Side, number> {
  /** `here` over `base` for all slices together. It includes rare work, and the machine's noise. */
  readonly totalRatio: number;
}

export interface PairOptions {
  readonly checkouts: Record<Side, string>;
  readonly directory: string;
  /** The pair's number. It decides which side starts first, and has the first slice. */
  readonly number: number;
  /** Allows `slowDown`. */
  readonly maySlowDown: boolean;
  /** Replaces the load's own number. */
  readonly unmeasuredSlices: number | undefined;
}

interface Cluster {
  readonly clock: ThreadClock;
  readonly driver: Driver;
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);

/** Two warm clusters that take turns on one load, so that a change in the machine's speed affects both alike. */
export class ClusterPair implements AsyncDisposable {
  readonly #started = new AsyncDisposableStack();
  readonly #clusters = new Map<Side, Cluster>();
  readonly #options: PairOptions;
  readonly #sides: readonly Side[];

  constructor(options: PairOptions) {
    this.#options = options;
    this.#sides = options.number % 2 === 0 ? SIDES : SIDES.toReversed();
  }

  /** Both clusters warm up at the same time. Otherwise one would have been idle, and would differ for it. */
  async start(load: CostLoad): Promise<void> {
    mkdirSync(this.#options.directory, { recursive: true });
    const starts = this.#sides.map((side) => this.#startSide(side, load));
    // If one side fails, the other must finish starting before it can be stopped.
    await Promise.allSettled(starts);
    await Promise.all(starts);
    await this.#settle();
  }

  async #startSide(side: Side, load: CostLoad): Promise<void> {
    const { checkouts, directory, maySlowDown } = this.#options;
    writeFileSync(this.#slowdownFile(side), "0");
    const preload = JSON.stringify(path.join(import.meta.dirname, "slowdown.ts"));
    const env = { NODE_OPTIONS: `--import=${preload}`, TIDEMARK_BENCH_SLOWDOWN: this.#slowdownFile(side) };
    // The two commits may have different defaults.
    const config = { ...(load.isSynced ? { [FLUSH_INTERVAL_KEY]: "1" } : UNSYNCED), ...load.options?.config };
    const isPackaged = canBePackaged(checkouts.base);
    const options = { ...load.options, config, isPackaged, ...(maySlowDown ? { env } : {}) };
    const running = await tidemarkOf(checkouts[side]).start(path.join(directory, side), options);
    this.#started.defer(() => running.stop());
    const driver = this.#started.adopt(await load.start(running, "load"), (one) => one.close());
    const clock = this.#started.use(new ThreadClock(running.brokers.map(({ pid }) => pid)));
    this.#clusters.set(side, { clock, driver });
  }

  async #settle(): Promise<void> {
    const { driver } = this.#clusters.get("here")!;
    await this.measure(this.#options.unmeasuredSlices ?? driver.unmeasuredSlices ?? UNMEASURED_SLICES);
  }

  #slowdownFile(side: Side): string {
    return path.join(this.#options.directory, `slowdown-${side}`);
  }

  /** Makes the processes of this checkout waste CPU time from now on. */
  async slowDown(percent: number): Promise<void> {
    writeFileSync(this.#slowdownFile("here"), `${percent}`);
    await this.#settle();
  }

  /**
   * The ratio is the median of the ratios of neighbouring slices. A sum would depend on whether a compilation, a full
   * garbage collection or a pause of the machine happened to fall into a slice.
   */
  async measure(slices: number): Promise<Costs> {
    const turns = this.#sides.map((side) => ({ side, ...this.#clusters.get(side)!, requests: 0, since: 0 }));
    const costs: Record<Side, number[]> = { base: [], here: [] };
    // Both clusters run the same number of slices, so each ratio compares the same requests.
    for (let slice = 0; slice <= Math.min(slices, turns[0]!.driver.slices ?? slices); slice++) {
      // Strict alternation: a cluster that ran twice in a row would find the CPU caches warm.
      for (const turn of turns) {
        // A slice is counted until its cluster's next one starts, so that work after the last response is included.
        const now = turn.clock.microseconds();
        if (slice > 0) costs[turn.side].push((now - turn.since) / turn.requests);
        turn.since = now;
        turn.requests = await turn.driver.slice();
      }
    }
    const { base, here } = costs;
    const { median } = summarise(base);
    const ratio = summarise(here.map((cost, slice) => cost / base[slice]!)).median;
    return { base: median, here: median * ratio, totalRatio: sumOf(here) / sumOf(base) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#started.disposeAsync();
  }
}
