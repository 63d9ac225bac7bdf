import { isCoordinatorTopic } from "#contract/internal-topics.ts";
import type { Facts, PartitionFacts } from "./facts.ts";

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
  readonly #facts: Facts;
  readonly #known = new Map<string, CopiedTransaction>();
  #isExcused = false;

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** True once all replicas of a coordinator's log had lost power: it may have forgotten any transaction. */
  get isExcused(): boolean {
    if (this.#isExcused) return true;
    for (const { name, topicId, partitionCount } of this.#facts.topics.values()) {
      if (!isCoordinatorTopic(name)) continue;
      for (let index = 0; index < partitionCount; index++) {
        const { emptiedCount, hasLost } = this.#facts.partition(topicId, index);
        if (emptiedCount > 0 || hasLost) this.#isExcused = true;
      }
    }
    return this.#isExcused;
  }

  /** Whether what a partition shows can be held against the others: markers may be lost with the rest. */
  isTrusted({ hasLost, unclean, emptiedCount }: PartitionFacts): boolean {
    return !hasLost && unclean === null && emptiedCount === 0 && !this.isExcused;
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
    if (this.isExcused) return;
    const transaction = this.#transaction(name);
    const { ending: known, isAskedToCommit } = transaction;
    const { isCommitted, witness, text } = ending;
    if (known === null) {
      transaction.ending = ending;
      if (isCommitted && isAskedToCommit) this.#facts.counters.transactions++;
      if (!isCommitted) this.#facts.counters.abortedTransactions++;
      if (isCommitted && !isAskedToCommit) {
        this.#facts.fail(COMMITTED_READS, `transaction ${name}: ${text}, but nobody asked to commit it`);
      }
      return;
    }
    if (known.isCommitted === isCommitted) return;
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
