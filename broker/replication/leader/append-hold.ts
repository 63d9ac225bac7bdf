export type HoldReason = "handOver" | "unwritten" | "backup";

const BIT_OF: Readonly<Record<HoldReason, number>> = { handOver: 1, unwritten: 2, backup: 4 };

/**
 * Holds appends for a moment. Callers park meanwhile; when the hold ends they go on in the order in which they came.
 */
export class AppendHold {
  /** One bit for each reason that stands. */
  #reasons = 0;
  #parked: (() => void)[] = [];

  get isClosed(): boolean {
    return this.#reasons !== 0;
  }

  /** Stays closed as long as any reason stands. */
  close(reason: HoldReason): void {
    this.#reasons |= BIT_OF[reason];
  }

  /** Takes one reason away; the last one opens the gate. */
  open(reason: HoldReason): void {
    if ((this.#reasons & BIT_OF[reason]) === 0) return;
    this.#reasons &= ~BIT_OF[reason];
    if (this.isClosed) return;
    const parked = this.#parked;
    this.#parked = [];
    for (const retry of parked) {
      // An append has closed it again: the rest keep their places.
      if (this.isClosed) this.#parked.push(retry);
      else retry();
    }
  }

  /** Calls `retry` once the gate is open; the caller then tries again, and may have to park again. */
  park(retry: () => void): void {
    this.#parked.push(retry);
  }
}
