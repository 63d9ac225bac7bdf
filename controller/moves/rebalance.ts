import type { Clock } from "#base/clock.ts";
import type { PlannedMove } from "../machine/planned-moves.ts";
import { MoveQueue } from "./move-queue.ts";

/** For this long after a plan has run in full, a request asks for its result. Callers repeat theirs every 2 s. */
const RESULT_VALID_MS = 10_000;

/**
 * A requested rebalance. It ends when a plan has run in full: loads fluctuate, so planning until a plan is empty might
 * never end. It is not stored; after a controller failover, the caller's next request starts it again.
 */
export class Rebalance {
  readonly queue = new MoveQueue();
  readonly #clock: Clock;
  #isRunning = false;
  #isUnplanned = false;
  /** The moves of the current plan that have not started; null if there is no plan, or if it is outdated. */
  #unstarted: number | null = null;
  #planAtMs = 0;
  #resultUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Whether the latest attempt to plan has failed. */
  get isUnplanned(): boolean {
    return this.#isUnplanned;
  }

  request(): void {
    if (this.#isRunning || (this.#unstarted === 0 && this.#clock.monotonic() < this.#resultUntilMs)) return;
    this.#isRunning = true;
    this.#unstarted = null;
    this.#planAtMs = Number.NEGATIVE_INFINITY;
  }

  /** The cluster has changed in a way that the plan does not include, so another plan follows it. */
  outdate(): void {
    this.#unstarted = null;
  }

  onStarted(moves: number): void {
    if (this.#unstarted !== null) this.#unstarted -= moves;
  }

  /** Ends the rebalance or plans it. Called while none of its moves is copying. A failed plan (null) is retried. */
  async advance(plan: () => Promise<readonly PlannedMove[] | null>, retryMs: number): Promise<void> {
    if (!this.#isRunning || this.queue.size > 0) return;
    if (this.#unstarted === 0) {
      this.#isRunning = false;
      this.#resultUntilMs = this.#clock.monotonic() + RESULT_VALID_MS;
    } else if (this.#clock.monotonic() >= this.#planAtMs) {
      this.#unstarted = 0;
      this.#resultUntilMs = Number.NEGATIVE_INFINITY;
      const moves = await plan();
      this.#planAtMs = this.#clock.monotonic() + retryMs;
      this.#isUnplanned = moves === null;
      if (moves === null) return this.outdate();
      this.queue.replace(moves);
      if (this.#unstarted === null) return;
      this.#unstarted = moves.length;
      this.#isRunning = moves.length > 0;
    }
  }
}
