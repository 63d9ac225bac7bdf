import { assert } from "#base/assert.ts";
import { type BackoffLimits, backoffMs } from "#base/backoff.ts";
import type { Clock, Timer } from "#base/clock.ts";
import type { Pool } from "./pool.ts";

/** Steps that need no I/O must not starve the event loop. */
const BETWEEN_STEPS_MS = 1;

/**
 * After "continue" the next step follows if the task is still due, and after "retry" it follows a backoff. After a step
 * without a result, the task waits for its interval or until it is woken.
 */
export type StepResult = "continue" | "retry" | void;

export interface TaskOptions {
  /** Whether there is work that may be done now. It is checked again after a wait for the pool. Default: true. */
  isDue?(): boolean;
  /** `slot` is the index of the pool's slot that the step occupies. */
  step(slot: number): StepResult | Promise<StepResult>;
  /** A leader term, for example. No step starts once the owner is no longer current. */
  readonly owner?: { readonly isCurrent: boolean };
  /** Without a pool, a step starts as soon as it is due. */
  pool?(): Pool;
  /** Of the tasks that enter a pool together, the one with the highest priority starts first. Default: 0. */
  priority?(): number;
  /** With these limits, a step that throws is retried. */
  backoff?(): BackoffLimits;
  /** The task is woken periodically, so its backoff needs no timer: the first wake after the delay ends it. */
  readonly isPolled?: boolean;
  /** The time from the end of a step to the next step, for as long as the task is due. */
  intervalMs?(): number;
  /** Without this handler, the error of a step is an unhandled rejection, and the process exits. */
  onError?(error: unknown): void;
}

/** What a task needs of its `Scheduler`. */
interface TaskScheduler {
  readonly clock: Clock;
  readonly isStopped: boolean;
  readonly waiting: Set<Task>;
}

/** Background work that runs one step at a time. An idle task has no timer, and only its owner refers to it. */
export class Task {
  readonly scheduler: TaskScheduler;
  readonly #options: TaskOptions;
  /** A task is paused between two steps and during a backoff. */
  #state: "idle" | "queued" | "running" | "paused" = "idle";
  #timer: Timer | null = null;
  #timerAtMs = 0;
  #failures = 0;
  #retryAtMs = 0;
  /** What was called during the running step. */
  #request: "wake" | "retryNow" | null = null;
  #endSleep: (() => void) | null = null;
  #step: Promise<void> | null = null;

  constructor(scheduler: TaskScheduler, options: TaskOptions) {
    this.scheduler = scheduler;
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#state === "running";
  }

  /** The number of consecutive steps that had to be retried. `onError` sees its own step counted. */
  get failures(): number {
    return this.#failures;
  }

  /** Starts a step if one is due, or else after the running step. It does not shorten a backoff. */
  wake(): void {
    if (this.#state === "running") {
      this.#request ??= "wake";
      this.#endSleep?.();
    }
    if (this.#state !== "idle" || this.scheduler.clock.monotonic() < this.#retryAtMs || !this.#isDue) return;
    const pool = this.#options.pool?.();
    if (pool === undefined) return void (this.#step = this.#run(0));
    this.#state = "queued";
    pool.enqueue(this.#options.priority?.() ?? 0, async (slot) => {
      this.#state = "idle";
      if (this.#isDue) await (this.#step = this.#run(slot));
    });
  }

  /** Wakes the task after `delayMs`, unless a timer wakes it earlier or a step starts first. */
  wakeWithin(delayMs: number): void {
    const isEarlier = this.#timer === null || this.scheduler.clock.monotonic() + delayMs < this.#timerAtMs;
    if (isEarlier && this.#state !== "paused") this.#setTimer(delayMs);
  }

  /** Ends the backoff and wakes the task. If a step is running and fails, the shortest backoff follows it. */
  retryNow(): void {
    this.#retryAtMs = 0;
    if (this.#state === "running") this.#request = "retryNow";
    else if (this.#state !== "queued") this.#setTimer(0);
  }

  /** The next failure gets the shortest backoff. */
  resetBackoff(): void {
    this.#failures = 0;
  }

  /** For a step that paces itself. Resolves early when the task is woken or its scheduler stops. */
  async sleep(delayMs: number): Promise<void> {
    if (this.scheduler.isStopped) return;
    this.#setTimer(delayMs);
    await new Promise<void>((resolve) => (this.#endSleep = resolve));
    this.#clearTimer();
    this.#request = null;
  }

  /** Resolves when the running step has ended, if there is one. */
  async join(): Promise<void> {
    await this.#step;
  }

  /** The scheduler calls this when it stops. */
  cancel(): void {
    this.#clearTimer();
    this.#endSleep?.();
  }

  get #isDue(): boolean {
    const options = this.#options;
    return !this.scheduler.isStopped && options.owner?.isCurrent !== false && options.isDue?.() !== false;
  }

  async #run(slot: number): Promise<void> {
    const options = this.#options;
    let result: StepResult = options.backoff === undefined ? undefined : "retry";
    this.#state = "running";
    this.#request = null;
    this.#clearTimer();
    try {
      const outcome = options.step(slot);
      result = typeof outcome === "object" ? await outcome : outcome;
      this.#failures = result === "retry" ? this.#failures + 1 : 0;
    } catch (error) {
      this.#failures++;
      if (options.onError === undefined) throw error;
      options.onError(error);
    } finally {
      this.#state = "idle";
      this.#scheduleNext(result);
    }
  }

  #scheduleNext(result: StepResult): void {
    const options = this.#options;
    if (result === "retry") {
      assert(options.backoff !== undefined, "a task that retries has backoff limits");
      const delayMs = backoffMs(this.#request === "retryNow" ? 1 : this.#failures, options.backoff());
      if (options.isPolled === true) this.#retryAtMs = this.scheduler.clock.monotonic() + delayMs;
      else this.#pause(delayMs);
    } else if (result === "continue" || this.#request !== null) this.#pause(BETWEEN_STEPS_MS);
    else if (options.intervalMs !== undefined && this.#isDue) this.wakeWithin(options.intervalMs());
  }

  #pause(delayMs: number): void {
    this.#state = "paused";
    this.#setTimer(delayMs);
  }

  #setTimer(delayMs: number): void {
    const { clock, isStopped, waiting } = this.scheduler;
    if (isStopped) return;
    this.#timer?.cancel();
    this.#timerAtMs = clock.monotonic() + delayMs;
    this.#timer = clock.after(delayMs, () => {
      this.#clearTimer();
      if (this.#state === "paused") this.#state = "idle";
      this.wake();
    });
    waiting.add(this);
  }

  #clearTimer(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.scheduler.waiting.delete(this);
  }
}
