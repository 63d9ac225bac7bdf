import type { Facts } from "./facts.ts";
import { TransactionExcuses } from "./transaction-excuses.ts";

/** Who shows how a transaction has ended: its coordinator, a reader of its outputs, or the offsets of its group. */
export type Witness = "coordinator" | "reader" | "offsets";

interface Ending {
  readonly isCommitted: boolean;
  readonly witness: Witness;
  readonly text: string;
}

/** Witnesses that contradict each other break a promise to readers, if one of them is a reader, or tear it apart. */
const COMMITTED_READS = 6;
const ALL_OR_NONE = 11;

class CopiedTransaction {
  readonly name: string;
  /** Before that nothing of it may be seen. */
  isAskedToCommit = false;
  /** Null while nobody has shown it. */
  ending: Ending | null = null;

  constructor(name: string) {
    this.name = name;
  }
}

/**
 * How the transactions of copiers have ended. A commit that was not answered is unknown, and counts as soon as anything
 * of it is seen; then all of it counts.
 */
export class CopiedTransactions {
  readonly excuses: TransactionExcuses;
  readonly #facts: Facts;
  readonly #known = new Map<string, CopiedTransaction>();

  constructor(facts: Facts) {
    this.#facts = facts;
    this.excuses = new TransactionExcuses(facts);
  }

  ask(name: string): void {
    this.#transaction(name).isAskedToCommit = true;
  }

  /** Null while nobody knows. */
  isCommitted(name: string): boolean | null {
    return this.#known.get(name)?.ending?.isCommitted ?? null;
  }

  /** Somebody shows how it has ended. */
  settle(name: string, ending: Ending): void {
    const transaction = this.#transaction(name);
    const { ending: known, isAskedToCommit } = transaction;
    const { isCommitted, witness, text } = ending;
    if (known === null) {
      transaction.ending = ending;
      if (isCommitted && isAskedToCommit) this.#facts.counters.transactions++;
      if (!isCommitted) this.#facts.counters.abortedTransactions++;
      if (isCommitted && !isAskedToCommit && !this.excuses.has(name)) {
        this.#facts.fail(COMMITTED_READS, `transaction ${name}: ${text}, but nobody asked to commit it`);
      }
      return;
    }
    if (known.isCommitted === isCommitted) return;
    if (this.excuses.has(name)) {
      // A copier continues from the position that its coordinator has confirmed.
      if (witness === "coordinator") transaction.ending = ending;
      return;
    }
    const isWord = known.witness === "coordinator" || witness === "coordinator";
    const isRead = known.witness === "reader" || witness === "reader";
    const number = isWord && isRead ? COMMITTED_READS : ALL_OR_NONE;
    this.#facts.fail(number, `transaction ${name}: ${known.text}, but ${text}`);
  }

  #transaction(name: string): CopiedTransaction {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const fresh = new CopiedTransaction(name);
    this.#known.set(name, fresh);
    return fresh;
  }
}
