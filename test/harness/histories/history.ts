/** A record as a client saw it. No value is sent twice. */
export interface Placed {
  readonly partition: number;
  readonly offset: number;
  readonly value: string;
}

export interface Send {
  readonly partition: number;
  readonly value: string;
  /** Null: no broker has acknowledged it. */
  offset: number | null;
}

export interface Poll {
  readonly records: readonly Placed[];
  /** False when a rebalance or an abort may have moved the consumer since its last poll. */
  readonly continues: boolean;
}

/** `unknown`: the client has asked to commit, and has heard no answer. */
export type Outcome = "committed" | "aborted" | "unknown";

export interface Transaction {
  readonly name: string;
  /** The process that made it. */
  readonly client: string;
  /** The group for which it commits the offsets of its polls. */
  readonly group: string;
  readonly sends: Send[];
  readonly polls: Poll[];
  outcome: Outcome;
}

/** Everything that clients did with one topic. All of them read committed records only. */
export interface History {
  /** Those of one client stand in their order. */
  readonly transactions: readonly Transaction[];
  /** The whole topic, as it was read after the last fault. */
  readonly finalRead: readonly Placed[];
}

/** A line that a client prints. */
type Event =
  | { readonly kind: "begin" }
  | { readonly kind: "send"; readonly partition: number; readonly value: string }
  | { readonly kind: "sent"; readonly offset: number }
  | ({ readonly kind: "poll" } & Poll)
  | { readonly kind: "outcome"; readonly outcome: Outcome };

/** The transactions in what a client has printed. It may have been killed in the middle of a line. */
export function transactionsIn(printed: string, of: Pick<Transaction, "client" | "group">): Transaction[] {
  const transactions: Transaction[] = [];
  for (const line of printed.split("\n").slice(0, -1)) {
    const event = JSON.parse(line) as Event;
    if (event.kind === "begin") {
      // Until its client asks to commit it, a transaction can only be aborted.
      const name = `${of.client}/${transactions.length}`;
      transactions.push({ ...of, name, sends: [], polls: [], outcome: "aborted" });
    }
    const open = transactions.at(-1)!;
    if (event.kind === "send") open.sends.push({ partition: event.partition, value: event.value, offset: null });
    if (event.kind === "sent") open.sends.at(-1)!.offset = event.offset;
    if (event.kind === "poll") open.polls.push({ records: event.records, continues: event.continues });
    if (event.kind === "outcome") open.outcome = event.outcome;
  }
  return transactions;
}

export const polledBy = ({ polls }: Transaction): Placed[] => polls.flatMap(({ records }) => records);

export const acknowledgedTo = ({ sends }: Transaction): Placed[] =>
  sends.filter((send): send is Placed => send.offset !== null);
