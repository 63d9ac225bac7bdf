import type { GroupSync } from "./group-sync.ts";

/** A call that takes longer has waited for the disk. */
const QUICK_MS = 0.25;
/** The event loop gets a turn after so long: probes must be answered. */
const TURN_MS = 20;
/** After so many calls that waited, the disk does better with the threads of the pool. */
const SLOW_CALLS_MAX = 4;

function resultOf<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}

/**
 * Decides whether a call on a file is made in the event loop's own thread. Out of the page cache that costs a tenth of
 * the way through Node's thread pool. It is for a process that starts or stops, and serves nobody (docs/adr/0006).
 */
export class BlockingCalls {
  /** Set during a shutdown on a local file system. Calls then block without a time limit, as its `syncfs` does. */
  groupSync: GroupSync | null = null;
  readonly #isAlways: boolean;
  #isAllowed = false;
  /** Null before the first call of this turn. */
  #turnEndsAtMs: number | null = null;
  #slowCalls = 0;
  #isTurnUsedUp = false;

  /** `isAlways`: for a thread that serves nobody at any time. */
  constructor({ isAlways }: { isAlways: boolean }) {
    this.#isAlways = isAlways;
  }

  get isAllowed(): boolean {
    return this.#isAllowed || this.#isAlways;
  }

  /** Allows blocking calls until `work` has settled, and then closes `groupSync`. */
  async during<T>(work: () => Promise<T>, groupSync: GroupSync | null = null): Promise<T> {
    this.#isAllowed = true;
    this.groupSync = groupSync;
    try {
      return await work();
    } finally {
      this.#isAllowed = false;
      this.groupSync = null;
      groupSync?.close();
    }
  }

  /** Undefined when the call is not made, or fails. The caller then takes the usual way, which knows each error. */
  attempt<T>(call: () => T): T | undefined {
    if (this.#isAlways || this.groupSync !== null) return resultOf(call);
    if (!this.#isAllowed || this.#isTurnUsedUp) return undefined;
    const startMs = performance.now();
    if (this.#turnEndsAtMs === null) setImmediate(() => this.#nextTurn());
    this.#turnEndsAtMs ??= startMs + TURN_MS;
    const result = resultOf(call);
    const endMs = performance.now();
    if (endMs - startMs > QUICK_MS) this.#slowCalls++;
    this.#isTurnUsedUp = endMs > this.#turnEndsAtMs || this.#slowCalls >= SLOW_CALLS_MAX;
    return result;
  }

  /** The same for a call without a result. */
  did(call: () => void): boolean {
    const done = this.attempt(() => {
      call();
      return true;
    });
    return done === true;
  }

  #nextTurn(): void {
    this.#turnEndsAtMs = null;
    this.#slowCalls = 0;
    this.#isTurnUsedUp = false;
  }
}
