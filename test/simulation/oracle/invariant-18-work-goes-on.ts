import type { Facts } from "./facts.ts";

/** Longer than a session, a transaction's time-out and a record's lock together. */
const STANDSTILL_MS_MAX = 25_000;

/**
 * After the last fault a group gets on until it is through with its input. It stands still for good when an id never
 * leaves PrepareCommit, an offset stays staged, or a record stays acquired.
 */
export class WorkGoesOn {
  readonly #facts: Facts;
  #position: string | null = null;
  #sinceMs = 0;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** When the group was last seen to move. */
  get movedAtMs(): number {
    return this.#sinceMs;
  }

  /** @param position  how far the group is, in words; null when it is through. */
  look(position: string | null): void {
    const { nowMs } = this.#facts;
    if (position !== this.#position) [this.#position, this.#sinceMs] = [position, nowMs];
    if (position === null || nowMs - this.#sinceMs < STANDSTILL_MS_MAX) return;
    this.#facts.fail(18, `${position}, and has not moved for ${nowMs - this.#sinceMs} ms without a fault`);
  }
}
