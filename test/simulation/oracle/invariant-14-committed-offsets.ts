import type { CopiedTransactions } from "./copied-transactions.ts";
import type { Facts } from "./facts.ts";

/** No request is on its way for longer. */
const ON_ITS_WAY_MS_MAX = 30_000;

interface Mark {
  /** What must be told; null: nobody knows. */
  stands: number | null;
  /** When commits began of which nobody has heard how they ended. */
  readonly open: Set<{ readonly sinceMs: number }>;
}

/**
 * The committed offset of a partition is that of the last record, also when a transaction has staged an earlier one
 * whose marker came later; and so it is after the coordinator has read its log anew.
 */
export class CommittedOffsets {
  readonly #facts: Facts;
  readonly #transactions: CopiedTransactions;
  readonly #marks = new Map<string, Mark>();

  constructor(facts: Facts, transactions: CopiedTransactions) {
    this.#facts = facts;
    this.#transactions = transactions;
  }

  /** See `PositionObserver`. */
  marking(group: string): (offset: number | null) => void {
    const mark = this.#mark(group);
    const open = { sinceMs: this.#facts.nowMs };
    mark.stands = null;
    mark.open.add(open);
    return (offset) => {
      if (offset === null) return;
      mark.open.delete(open);
      for (const other of mark.open) {
        if (other.sinceMs < this.#facts.nowMs - ON_ITS_WAY_MS_MAX) mark.open.delete(other);
      }
      if (mark.open.size === 0) mark.stands = offset;
    };
  }

  /** A client that stands still reads its answer long after it was given: a later mark says nothing about it. */
  askingMark(group: string): (offset: number) => void {
    const mark = this.#mark(group);
    const { stands } = mark;
    return (offset) => {
      if (stands === null || mark.stands !== stands || this.#transactions.isExcused) return;
      this.#facts.counters.markedOffsets++;
      if (offset === stands) return;
      this.#facts.fail(14, `group ${group} is told offset ${offset}; ${stands} was committed behind it`);
    };
  }

  #mark(group: string): Mark {
    const known = this.#marks.get(group);
    if (known !== undefined) return known;
    const fresh: Mark = { stands: null, open: new Set() };
    this.#marks.set(group, fresh);
    return fresh;
  }
}
