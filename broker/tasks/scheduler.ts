import type { BackoffLimits } from "#base/backoff.ts";
import type { Clock } from "#base/clock.ts";
import { Task, type TaskOptions } from "./task.ts";

export interface PolledTaskOptions extends Pick<TaskOptions, "owner" | "pool" | "priority" | "onError"> {
  isDue(): boolean;
  /** Resolves to false if it made no progress, which counts as a failure. */
  step(slot: number): Promise<boolean | void>;
}

/** Runs a broker's background tasks (docs/adr/0065). A component that may stop before the broker has a child. */
export class Scheduler {
  readonly clock: Clock;
  /** The tasks that have a timer. A scheduler shares this set with its children. */
  readonly waiting: Set<Task>;
  readonly #parent: Scheduler | undefined;
  #isStopped = false;

  constructor(clock: Clock, parent?: Scheduler) {
    this.clock = clock;
    this.waiting = parent?.waiting ?? new Set();
    this.#parent = parent;
  }

  get isStopped(): boolean {
    return this.#isStopped || this.#parent?.isStopped === true;
  }

  child(): Scheduler {
    return new Scheduler(this.clock, this);
  }

  /** The task does nothing until it is woken. */
  add(options: TaskOptions): Task {
    return new Task(this, options);
  }

  /** A task that a tick wakes, and that then takes steps for as long as it is due. */
  addPolled(backoff: BackoffLimits, options: PolledTaskOptions): Task {
    return this.add({
      ...options,
      isPolled: true,
      backoff: () => backoff,
      step: async (slot) => ((await options.step(slot)) === false ? "retry" : "continue"),
    });
  }

  /** Calls `tick` every `periodMs` until the scheduler stops. */
  every(periodMs: number, tick: () => unknown): void {
    this.add({ step: () => void tick(), intervalMs: () => periodMs }).wakeWithin(periodMs);
  }

  /**
   * No further step starts, here or in a child. This is not fencing: a running step continues, and its requests may
   * still take effect, as after a crash.
   */
  stop(): void {
    this.#isStopped = true;
    for (const task of this.waiting) if (task.scheduler.isStopped) task.cancel();
  }
}
