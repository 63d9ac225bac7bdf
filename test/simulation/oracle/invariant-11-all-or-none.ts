import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { Move } from "../clients/copier.ts";
import type { CopiedTransactions } from "./copied-transactions.ts";
import type { Facts } from "./facts.ts";
import type { LedgerRecord } from "./ledger.ts";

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
  /** Every transaction that began to move the group, in order. */
  readonly begun: string[] = [];
  /** How many of them were excused when `told` was requested. */
  excusedCount = 0;
  /** Every link of the run. */
  readonly history: Link[] = [];
  /** The group's lost records that were back in the coordinator's log when `told` was requested. */
  restored: ReadonlySet<LedgerRecord> = new Set();
  /** A copier may still continue from a position that was lost. */
  mayJump = false;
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

  began(transaction: string, moves: readonly Move[]): void {
    for (const { group, partition } of moves) this.#chain(group, partition).begun.push(transaction);
  }

  committing(transaction: string, moves: readonly Move[]): void {
    for (const { group, partition, from, to } of moves) {
      const { links, history } = this.#chain(group, partition);
      for (const list of [links, history]) list.push({ transaction, from, to });
    }
  }

  /** See `PositionObserver`. */
  positioning(group: string, partition: number): (offset: number) => void {
    const chain = this.#chain(group, partition);
    const toldBefore = chain.told;
    const asked = [...chain.links];
    const { excusedCount, restored } = chain;
    const restoredAtRequest = this.#restoredRecords(group);
    const excusedAtRequest = this.#excusedIn(chain).length;
    return (answered) => {
      const excused = this.#excusedIn(chain);
      // A late replica can undo a loss, and the group then continues where a lost transaction had left it.
      const isRestored =
        [...this.#restoredRecords(group)].some((record) => !restored.has(record)) &&
        chain.history.some(({ transaction, to }) => to === answered && excused.includes(transaction));
      const isInDoubt =
        isRestored || excused.length > excusedCount || asked.some((link) => excused.includes(link.transaction));
      // An excused transaction may or may not have moved the group, so the position shows only the later outcomes.
      const doubtful = isInDoubt ? chain.begun.slice(0, chain.begun.indexOf(excused.at(-1) as string) + 1) : [];
      const isCertain = ({ transaction }: Link): boolean => !doubtful.includes(transaction);
      const told = isInDoubt ? null : toldBefore;
      const known = asked.filter(isCertain);
      this.#facts.counters.stablePositions++;
      const offset = Math.max(0, answered);
      const text = `group ${group} goes on at ${offset} of partition ${partition}`;
      // What was asked for since may have been committed since.
      const since = chain.links.filter((link) => !asked.includes(link));
      const last = this.#lastTo(offset, [...known, ...since]);
      if (last === undefined && told !== null && told !== offset) {
        return this.#facts.fail(11, `${text}, where no transaction has left it; it was at ${told}`);
      }
      const place = last === undefined ? -1 : known.indexOf(last);
      const isLater = last !== undefined && place < 0;
      if (last !== undefined) this.#settle(last, true, text);
      for (const link of isLater ? [] : known.slice(place + 1)) this.#settle(link, false, text);
      const from = isInDoubt || chain.mayJump ? null : chain.told;
      this.#checkOrder({ told: from, links: chain.links.filter(isCertain) }, text);
      // Somebody else may have been told more meanwhile.
      if (isLater || chain.told !== toldBefore) return;
      chain.mayJump = isInDoubt || (chain.mayJump && last === undefined);
      chain.excusedCount = excusedAtRequest;
      chain.restored = restoredAtRequest;
      chain.told = offset;
      chain.links = since;
    };
  }

  #restoredRecords(group: string): Set<LedgerRecord> {
    const lost = this.#facts.lostRecordsOf({ topic: OFFSETS_TOPIC, owner: group });
    return new Set(lost.filter(({ loss }) => loss === null));
  }

  #excusedIn({ begun }: Chain): string[] {
    return this.#facts.losses.length === 0 ? [] : begun.filter((name) => this.#transactions.excuses.has(name));
  }

  /** The returned function tells whether a loss may have undone the position that `consumedTo` returns now. */
  watchLosses(group: string, partition: number): () => boolean {
    const chain = this.#chain(group, partition);
    const { excusedCount, links } = chain;
    return () => {
      const excused = this.#excusedIn(chain);
      return excused.length > excusedCount || links.some(({ transaction }) => excused.includes(transaction));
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
  #checkOrder({ told, links }: Pick<Chain, "told" | "links">, text: string): void {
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
