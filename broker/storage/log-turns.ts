import { assert } from "#base/assert.ts";
import { TidemarkError } from "#base/errors.ts";
import { DONE } from "#base/empty.ts";

/** Thrown by `LogTurns.checkInterrupt`. */
export const INTERRUPTED = new Error("the log is being truncated, swapped or closed");

interface TurnLog {
  readonly failure: unknown;
  readonly isClosed?: boolean;
  /** Resolves when no entry of the write-ahead log can be replayed into the segments. Null: none can. */
  endWalEntries?(): Promise<void> | null;
}

/** Work on one log's files that must not overlap (flushes, cuts, retention, swaps), and reads that notice it. */
export class LogTurns {
  readonly #log: TurnLog;
  #turn: Promise<unknown> = DONE;
  /** +1 whenever records or their places change: what a reader found before is then worthless. */
  #generation = 0;
  /** +1 whenever segments at the start were removed: a read that failed may have looked for one of them. */
  #removals = 0;
  /** Resolves when the truncation in progress has ended; null if there is none. */
  #cutEnded: Promise<void> | null = null;
  #isSwapping = false;
  /** Looks under way, and the swap that waits for the last of them. */
  #looks = 0;
  #onUnlooked: (() => void) | null = null;

  /** `failure`: what has broken the log, null while nothing has. */
  constructor(log: TurnLog) {
    this.#log = log;
  }

  /** Records at the end are being removed: nothing may be appended. */
  get isCutting(): boolean {
    return this.#cutEnded !== null;
  }

  /** No truncation or swap is in progress, so a synchronous read needs no `stable`. */
  get isStable(): boolean {
    return !this.isCutting && !this.#isSwapping;
  }

  /** Another number whenever `stable` would look again. */
  get version(): number {
    return this.#generation + this.#removals;
  }

  /** Runs `work` when all that was asked before is done. Rejects when the log has failed. */
  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(async () => {
      if (this.#log.failure !== null) throw this.#log.failure;
      return await work();
    });
    this.#turn = result.catch(() => undefined); // the caller is told
    return result;
  }

  /** As `run`, for work that may call `checkInterrupt`. Null if it was interrupted. */
  async runInterruptibly<T>(work: () => Promise<T>): Promise<T | null> {
    try {
      return await this.run(work);
    } catch (error) {
      if (error !== INTERRUPTED) throw error;
      return null;
    }
  }

  /**
   * Aborts long work in `stable` or `runInterruptibly` that would delay a truncation, a swap or the closing of the log.
   * `stable` retries the work afterwards.
   */
  checkInterrupt(): void {
    if (this.isCutting || this.#isSwapping || this.#log.isClosed === true) throw INTERRUPTED;
  }

  /** Resolves when all that was asked before is done. */
  async idle(): Promise<void> {
    await this.#turn;
  }

  /** Runs `work`, which removes records, once `idle` has resolved, its turn has come, and nobody looks at the files. */
  async cut(idle: () => Promise<void>, work: () => Promise<void>): Promise<void> {
    assert(!this.isCutting, "only one truncation of a log runs at a time");
    const ended = Promise.withResolvers<void>();
    this.#cutEnded = ended.promise;
    this.#generation++;
    try {
      await idle();
      await this.run(() => this.swap(work));
    } finally {
      this.#generation++;
      this.#cutEnded = null;
      ended.resolve();
    }
  }

  /**
   * Runs `work`, within a turn, which changes what stands in files of the same names. It waits for looks under way,
   * which could mix up the old and the new (a cached index, one being repaired); others wait until it is over.
   */
  async swap(work: () => Promise<void>): Promise<void> {
    assert(!this.#isSwapping, "files are swapped within a turn");
    this.#isSwapping = true;
    this.#generation++;
    try {
      if (this.#looks > 0) await new Promise<void>((resolve) => (this.#onUnlooked = resolve));
      const ending = this.#log.endWalEntries?.() ?? null;
      if (ending !== null) await ending;
      await work();
    } finally {
      this.#generation++;
      this.#isSwapping = false;
    }
  }

  /** Segments at the log's start have gone. */
  removed(): void {
    this.#removals++;
  }

  /** Runs `look` over the files again when they changed, or the segment looked at went, in between. */
  async stable<T>(look: () => Promise<T>): Promise<T> {
    for (;;) {
      while (this.#isSwapping) await this.#turn;
      const [generation, removals] = [this.#generation, this.#removals];
      try {
        const found = await this.#counted(look);
        if (generation === this.#generation) return found;
      } catch (error) {
        if (error === INTERRUPTED) await this.#afterInterrupt();
        else if (generation === this.#generation && removals === this.#removals) throw error;
      }
      if (this.isCutting) await this.#turn;
    }
  }

  async #afterInterrupt(): Promise<void> {
    if (this.#log.isClosed === true) throw new TidemarkError("DISK_FAILED", "the log was closed during a read");
    await this.#cutEnded;
  }

  async #counted<T>(look: () => Promise<T>): Promise<T> {
    this.#looks++;
    try {
      return await look();
    } finally {
      if (--this.#looks === 0) this.#onUnlooked?.();
    }
  }
}
