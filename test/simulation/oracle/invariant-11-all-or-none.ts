import type { Move } from "../clients/copier.ts";
import type { CopiedTransactions } from "./copied-transactions.ts";
import type { Facts } from "./facts.ts";

/** A transaction that moves a group on in one partition, and was asked to commit. */
interface Link {
  readonly transaction: string;
  readonly from: number;
  readonly to: number;
}

/** Where a group goes on in one partition: each transaction begins where the last committed one ended. */
class Chain {
  /** As a coordinator said last. Null: never. */
  told: number | null = null;
  /** Since then, in their order. */
  links: Link[] = [];
}

/**
 * Outputs and offsets of a transaction count together or not at all, so that the inputs which a group has consumed are
 * those whose outputs can be read, each once. What a coordinator says of a group's position shows how the transactions
 * before have ended.
 */
export class AllOrNone {
  readonly #facts: Facts;
  readonly #transactions: CopiedTransactions;
  readonly #chains = new Map<string, Chain>();

  constructor(facts: Facts, transactions: CopiedTransactions) {
    this.#facts = facts;
    this.#transactions = transactions;
  }

  committing(transaction: string, moves: readonly Move[]): void {
    for (const { group, partition, from, to } of moves) {
      this.#chain(group, partition).links.push({ transaction, from, to });
    }
  }

  /** See `PositionObserver`. */
  positioning(group: string, partition: number): (offset: number) => void {
    const chain = this.#chain(group, partition);
    const { told, links } = chain;
    const known = [...links];
    return (answered) => {
      if (this.#transactions.isExcused) return;
      this.#facts.counters.stablePositions++;
      const offset = Math.max(0, answered);
      const text = `group ${group} goes on at ${offset} of partition ${partition}`;
      // What was asked for since may have been committed since.
      const since = chain.links.filter((link) => !known.includes(link));
      const last = this.#lastTo(offset, [...known, ...since]);
      if (last === undefined && told !== null && told !== offset) {
        return this.#facts.fail(11, `${text}, where no transaction has left it; it was at ${told}`);
      }
      const place = last === undefined ? -1 : known.indexOf(last);
      const isLater = last !== undefined && place < 0;
      if (last !== undefined) this.#settle(last, true, text);
      for (const link of isLater ? [] : known.slice(place + 1)) this.#settle(link, false, text);
      this.#checkOrder(chain, text);
      // Somebody else may have been told more meanwhile.
      if (isLater || chain.told !== told) return;
      chain.told = offset;
      chain.links = since;
    };
  }

  /** The transaction that has left a group there. One that was shut out may have wanted to go just as far. */
  #lastTo(offset: number, links: readonly Link[]): Link | undefined {
    const candidates = links.filter(({ to }) => to === offset);
    const outcomeOf = ({ transaction }: Link): boolean | null => this.#transactions.isCommitted(transaction);
    return (
      candidates.findLast((link) => outcomeOf(link) === true) ??
      candidates.findLast((link) => outcomeOf(link) !== false)
    );
  }

  /** What a group has consumed of a partition, as far as anybody knows. */
  consumedTo(group: string, partition: number): number {
    const { told, links } = this.#chain(group, partition);
    const last = links.findLast(({ transaction }) => this.#transactions.isCommitted(transaction) === true);
    return last?.to ?? told ?? 0;
  }

  /** What was committed on the way followed one another. */
  #checkOrder({ told, links }: Chain, text: string): void {
    let at = told;
    for (const { transaction, from, to } of links) {
      if (this.#transactions.isCommitted(transaction) !== true) continue;
      if (at !== null && from !== at) {
        const what = `transaction ${transaction} has consumed from ${from}, where ${at} was committed`;
        this.#facts.fail(11, `${text}: ${what}`);
      }
      at = to;
    }
  }

  #settle({ transaction }: Link, isCommitted: boolean, text: string): void {
    this.#transactions.settle(transaction, { isCommitted, witness: "offsets", text });
  }

  #chain(group: string, partition: number): Chain {
    const name = `${group}/${partition}`;
    const known = this.#chains.get(name);
    if (known !== undefined) return known;
    const fresh = new Chain();
    this.#chains.set(name, fresh);
    return fresh;
  }
}
