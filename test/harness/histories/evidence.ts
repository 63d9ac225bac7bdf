import { acknowledgedTo, type History, type Placed, polledBy, type Transaction } from "./history.ts";

/** What follows from a history: who wrote each value, which transactions are committed, and the order of the log. */
export class Evidence {
  readonly history: History;
  /** Every record each time that it was read. */
  readonly reads: readonly Placed[];
  /** A transaction without an answer is committed as soon as one of its values was read. */
  readonly committed: readonly Transaction[];
  /** The committed records of each partition, by rising offsets. */
  readonly logs: ReadonlyMap<number, readonly Placed[]>;
  readonly #writers = new Map<string, Transaction>();
  readonly #next = new Map<string, Placed | undefined>();

  constructor(history: History) {
    const { transactions, finalRead } = history;
    this.history = history;
    for (const one of transactions) for (const { value } of one.sends) this.#writers.set(value, one);
    this.reads = [...transactions.flatMap(polledBy), ...finalRead];
    const read = new Set(this.reads.map((record) => this.writerOf(record)));
    this.committed = transactions.filter(
      (one) => one.outcome === "committed" || (one.outcome === "unknown" && read.has(one)),
    );
    const known = new Map([...this.committed.flatMap(acknowledgedTo), ...this.reads].map((one) => [placeOf(one), one]));
    const sorted = [...known.values()].sort((one, other) => one.offset - other.offset);
    this.logs = Map.groupBy(sorted, ({ partition }) => partition);
    for (const log of this.logs.values()) log.forEach((record, at) => this.#next.set(placeOf(record), log[at + 1]));
  }

  writerOf(record: Placed | undefined): Transaction | undefined {
    return record === undefined ? undefined : this.#writers.get(record.value);
  }

  /** The next committed record of the partition. Markers and aborted records take the offsets in between. */
  after(record: Placed): Placed | undefined {
    return this.#next.get(placeOf(record));
  }
}

export const placeOf = ({ partition, offset }: Placed): string => `${partition}@${offset}`;
