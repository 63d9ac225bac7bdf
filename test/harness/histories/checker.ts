import { cyclesOf } from "./cycles.ts";
import { type Evidence, placeOf } from "./evidence.ts";
import { acknowledgedTo, type Placed, polledBy } from "./history.ts";

/** Something that Kafka's transactions rule out. test/chaos/README.md explains each kind. */
export interface Anomaly {
  readonly kind:
    | "inconsistent offsets"
    | "duplicate"
    | "unwritten value"
    | "aborted read"
    | "precommitted read"
    | "lost write"
    | "unseen"
    | "cycle of reads"
    | "send out of order"
    | "poll skip"
    | "poll backwards"
    | "consumed twice"
    | "never consumed";
  readonly text: string;
}

export const anomaliesIn = (evidence: Evidence): Anomaly[] =>
  [places, reads, writes, cycles, sendOrder, pollOrder, consumption].flatMap((check) => [...check(evidence)]);

const named = (record: Placed): string => `${record.value} at ${placeOf(record)}`;

/** An offset has one value, and a value one offset. Aborted records keep theirs, too. */
function* places({ history, reads }: Evidence): Generator<Anomaly> {
  const all = [...history.transactions.flatMap(acknowledgedTo), ...reads];
  const distinct = [...new Map(all.map((record) => [named(record), record])).values()];
  for (const records of Map.groupBy(distinct, placeOf).values()) {
    if (records.length > 1) yield { kind: "inconsistent offsets", text: records.map(named).join(", ") };
  }
  for (const records of Map.groupBy(distinct, ({ value }) => value).values()) {
    if (records.length > 1) yield { kind: "duplicate", text: records.map(named).join(", ") };
  }
}

/** Only what was committed is read. */
function* reads(evidence: Evidence): Generator<Anomaly> {
  for (const record of new Map(evidence.reads.map((one) => [one.value, one])).values()) {
    const writer = evidence.writerOf(record);
    if (writer === undefined) yield { kind: "unwritten value", text: named(record) };
    else if (writer.outcome === "aborted") yield { kind: "aborted read", text: `${named(record)} of ${writer.name}` };
  }
  for (const one of evidence.history.transactions) {
    const own = polledBy(one).find((record) => evidence.writerOf(record) === one);
    if (own !== undefined) yield { kind: "precommitted read", text: `${one.name} polled its own ${named(own)}` };
  }
}

/** Everything that was committed is read in the end. */
function* writes({ history: { finalRead }, committed }: Evidence): Generator<Anomaly> {
  const found = new Set(finalRead.map(({ value }) => value));
  const readTo = new Map(finalRead.map(({ partition, offset }) => [partition, offset]));
  for (const { name, sends } of committed) {
    for (const { partition, offset, value } of sends.filter((send) => !found.has(send.value))) {
      const isPassed = offset !== null && offset < (readTo.get(partition) ?? 0);
      yield { kind: isPassed ? "lost write" : "unseen", text: `${value} of ${name} in partition ${partition}` };
    }
  }
}

/** Transactions cannot read each other: one of them was not committed yet. Other cycles are usual in Kafka. */
function* cycles(evidence: Evidence): Generator<Anomaly> {
  for (const cycle of cyclesOf(evidence, ["write-read"])) {
    yield { kind: "cycle of reads", text: cycle.map(({ name }) => name).join(", ") };
  }
}

/** A client's records stand in the order in which it sent them. */
function* sendOrder({ history }: Evidence): Generator<Anomaly> {
  for (const transactions of Map.groupBy(history.transactions, ({ client }) => client).values()) {
    for (const [before, record] of successive(transactions.flatMap(acknowledgedTo))) {
      if (record.offset > before.offset) continue;
      yield { kind: "send out of order", text: `${named(record)} was sent after ${named(before)}` };
    }
  }
}

/** While nothing moves a consumer, it gets one committed record after the other. */
function* pollOrder(evidence: Evidence): Generator<Anomaly> {
  for (const [client, transactions] of Map.groupBy(evidence.history.transactions, (one) => one.client)) {
    const stretches: Placed[][] = [[]];
    for (const { records, continues } of transactions.flatMap(({ polls }) => polls)) {
      if (continues) stretches.at(-1)?.push(...records);
      else stretches.push([...records]);
    }
    for (const [before, record] of stretches.flatMap(successive)) {
      if (evidence.after(before)?.offset === record.offset) continue;
      const kind = record.offset > before.offset ? "poll skip" : "poll backwards";
      yield { kind, text: `${client} polled ${named(record)} after ${named(before)}` };
    }
  }
}

/** Offsets count with their transactions: the committed ones of a group poll each record once, and leave none out. */
function* consumption({ committed, logs }: Evidence): Generator<Anomaly> {
  for (const [group, transactions] of Map.groupBy(committed, (one) => one.group)) {
    const consumers = new Map<string, string>();
    for (const one of transactions) {
      for (const place of polledBy(one).map(placeOf)) {
        const other = consumers.get(place);
        if (other !== undefined) yield { kind: "consumed twice", text: `${place} by ${other} and by ${one.name}` };
        consumers.set(place, one.name);
      }
    }
    const isConsumed = (record: Placed): boolean => consumers.has(placeOf(record));
    for (const log of logs.values()) {
      for (const record of log.slice(0, log.findLastIndex(isConsumed) + 1)) {
        if (!isConsumed(record)) yield { kind: "never consumed", text: `group ${group} went past ${named(record)}` };
      }
    }
  }
}

/** Each record with the one before it of the same partition. */
const successive = (records: readonly Placed[]): (readonly [Placed, Placed])[] =>
  [...Map.groupBy(records, ({ partition }) => partition).values()].flatMap((same) =>
    same.slice(1).map((record, at) => [same[at]!, record] as const),
  );
