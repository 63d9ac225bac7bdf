/**
 * Limits how much work runs at a time. The groups of those that wait have their turns one after another, so that a
 * group with much work holds the others up by one piece each.
 */
export class FairSemaphore {
  readonly #waitingMax: number;
  #free: number;
  /** By group. The next turn is that of the first one. No list is empty. */
  readonly #waiting = new Map<string, (() => void)[]>();

  /** @param waitingMax  how much of one group may wait. */
  constructor(waitingMax: number, { places = 1 } = {}) {
    this.#free = places;
    this.#waitingMax = waitingMax;
  }

  /** Runs `work` when its turn has come, and settles with it. Null: it is not run, as too much of its group waits. */
  async pass<T>(group: string, work: () => Promise<T>): Promise<T | null> {
    if (this.#free > 0) this.#free--;
    else {
      const waiting = this.#waiting.get(group) ?? [];
      if (waiting.length === this.#waitingMax) return null;
      this.#waiting.set(group, waiting);
      await new Promise<void>((resolve) => waiting.push(resolve));
    }
    try {
      return await work();
    } finally {
      this.#next();
    }
  }

  /** The place stays taken where somebody waits for it. */
  #next(): void {
    const [first] = this.#waiting;
    if (first === undefined) {
      this.#free++;
      return;
    }
    const [group, waiting] = first;
    this.#waiting.delete(group);
    const begin = waiting.shift();
    if (waiting.length > 0) this.#waiting.set(group, waiting);
    begin?.();
  }
}
