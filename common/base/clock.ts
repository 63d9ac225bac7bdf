/** A scheduled call. */
export interface Timer {
  cancel(): void;
}

/** The only source of time and timers, apart from common/adapters. The simulator has a virtual one. */
export interface Clock {
  /**
   * The wall clock, in milliseconds since 1970. It may jump, so it is only for timestamps that people or clients see.
   */
  now(): number;
  /** Milliseconds from an arbitrary start. Never goes back. For time-outs and ages. */
  monotonic(): number;
  /** Calls `fn` once after `delayMs` ≥ 0 milliseconds. The delay has no upper limit. */
  after(delayMs: number, fn: () => void): Timer;
  /**
   * Calls `fn` once, when the event loop has handled all sockets and writes that are ready now. For work that comes
   * together and can be done at once, such as one write for many records. Adds no delay when nothing else is ready.
   */
  soon(fn: () => void): void;
}

/** Resolves after `delayMs` milliseconds of `clock`. */
export const sleep = (clock: Clock, delayMs: number): Promise<void> =>
  new Promise((resolve) => clock.after(delayMs, resolve));

/** Resolves when the event loop has handled what is ready now. Long work waits for it between two slices. */
export const nextTurn = (clock: Clock): Promise<void> => new Promise((resolve) => clock.soon(resolve));

/** Settles as `work` does, or resolves to null after `limitMs`. The work goes on then. */
export function within<T>(clock: Pick<Clock, "after">, limitMs: number, work: Promise<T>): Promise<T | null> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(limitMs, () => resolve(null));
    void work.then(resolve, reject).finally(() => timer.cancel());
  });
}

/** Calls `fn` every `periodMs` until it is cancelled. The next period begins when `fn` has returned. */
export function every(clock: Clock, periodMs: number, fn: () => void): Timer {
  let timer = clock.after(periodMs, tick);
  let isCancelled = false;
  function tick(): void {
    fn();
    if (!isCancelled) timer = clock.after(periodMs, tick);
  }
  return {
    cancel() {
      isCancelled = true;
      timer.cancel();
    },
  };
}
