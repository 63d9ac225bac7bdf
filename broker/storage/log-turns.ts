import { assert } from "#base/assert.ts";
import { DONE } from "#base/nothing.ts";

/** Work on one log's files that must not overlap (flushes, cuts, retention, swaps), and reads that notice it. */
export class LogTurns {
  readonly #log: { readonly failure: unknown };
  #turn: Promise<unknown> = DONE;
  /** +1 whenever records or their places change: what a reader found before is then worthless. */
  #generation = 0;
  /** +1 whenever segments at the start were removed: a read that failed may have looked for one of them. */
  #removals = 0;
  #isCutting = false;
  #isSwapping = false;
  /** Looks under way, and the swap that waits for the last of them. */
  #looks = 0;
  #onUnlooked: (() => void) | null = null;

  /** `failure`: what has broken the log, null while nothing has. */
  constructor(log: { readonly failure: unknown }) {
    this.#log = log;
  }

  /** Records at the end are being removed: nothing may be appended. */
  get isCutting(): boolean {
    return this.#isCutting;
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

  /** Resolves when all that was asked before is done. */
  async idle(): Promise<void> {
    await this.#turn;
  }

  /** Runs `work`, which removes records, once `idle` has resolved, its turn has come, and nobody looks at the files. */
  async cut(idle: () => Promise<void>, work: () => Promise<void>): Promise<void> {
    assert(!this.#isCutting, "a log is cut by one at a time");
    this.#isCutting = true;
    this.#generation++;
    try {
      await idle();
      await this.run(() => this.swap(work));
    } finally {
      this.#generation++;
      this.#isCutting = false;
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
        if (generation === this.#generation && removals === this.#removals) throw error;
      }
      if (this.#isCutting) await this.#turn;
    }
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
