import { expect, jest, test } from "@jest/globals";
import { OFFSETS_TOPIC, SHARES_TOPIC } from "#contract/internal-topics.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { discard } from "./committed-records.ts";
import { CopiedTransactions } from "./copied-transactions.ts";
import { ElectionPermits } from "./election-permits.ts";
import { Facts } from "./facts.ts";
import { confirmedLogStart } from "./invariant-1-deleted-stays-deleted.ts";
import { GroupOracle } from "./invariant-7-groups.ts";
import { OwnerOracle } from "./invariant-7-owners.ts";
import { AllOrNone } from "./invariant-11-all-or-none.ts";
import type { Permit } from "./ledger.ts";
import { isTruncatedSourceGap, mayHaveSequenceGap, noteLossyElection } from "./lossy-elections.ts";
import type { RecordMeaning } from "./record-meaning.ts";
import { ShareExcuses } from "./share-excuses.ts";
import { TransactionExcuses } from "./transaction-excuses.ts";

const SESSION = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
const rowWith = (fields: object): PartitionRow => ({ isr: [], elr: [], lost: [0, 1], ...fields }) as never;

/** Each topic has one partition, and its name is its id. */
class History {
  nowMs = 0;
  readonly facts = new Facts(() => this.nowMs, { "unclean.recovery.timeout.ms": "500" });

  commit(topic: string, meaning: Partial<RecordMeaning> & { leaderEpoch?: number }): void {
    this.facts.topics.set(topic, { topicId: topic, name: topic, config: {} } as TopicRow);
    const { ledger, committed } = this.facts.partition(topic, 0);
    const place = { offset: committed.length, leaderEpoch: 0, id: this.nowMs, writtenAtMs: this.nowMs++ };
    const record = {
      ...place,
      ...SESSION,
      owner: null,
      phase: null,
      share: null,
      deletedBy: [],
      loss: null,
      ...meaning,
    };
    ledger.write(record);
    ledger.commit(record);
    committed.push(record.id);
  }

  lose(topic: string, offset: number): void {
    const partition = this.facts.partition(topic, 0);
    partition.row = rowWith({ leader: 0, leaderEpoch: 1 });
    discard(this.facts, partition, { offset, permit: null });
    partition.mirrors.set(0, { end: offset } as never);
    noteLossyElection(partition, { atMs: this.nowMs, knowsDeletions: true });
  }
}

test.each([
  ["marker", "first"],
  ["output", "second"],
])("a lost %s excuses only the %s of two overlapping transactions", (topic, name) => {
  const history = new History();
  const excuses = new TransactionExcuses(history.facts);
  const client = { transactionalId: "id", name: "copier" };
  excuses.toldSession(client, SESSION);
  excuses.began("first", client, []);
  history.commit("state", { phase: "ongoing" });
  excuses.began("second", client, []);
  history.commit("marker", { phase: "trailing" });
  history.commit("output", { phase: "ongoing" });
  history.lose(topic, 0);
  expect([...excuses.at(history.nowMs).keys()]).toEqual([name]);
  expect(excuses.at(history.nowMs - 1).size).toBe(0);
});

test.each([
  { offset: 10, isRestored: true, failures: 0 },
  { offset: 10, isRestored: false, failures: 1 },
  { offset: 9, isRestored: true, failures: 1 },
])("a group returns to a lost position only together with its record: %j", ({ offset, isRestored, failures }) => {
  const history = new History();
  const fail = jest.spyOn(history.facts, "fail").mockImplementation(() => undefined);
  const transactions = new CopiedTransactions(history.facts);
  const invariant = new AllOrNone(history.facts, transactions);
  const client = { transactionalId: "id", name: "copier" };
  const moves = [{ group: "g", partition: 0, from: 0, to: 10 }];
  transactions.excuses.toldSession(client, SESSION);
  transactions.excuses.began("lost", client, moves);
  invariant.began("lost", moves);
  invariant.committing("lost", moves);
  history.commit("state", { phase: "ongoing" });
  history.commit(OFFSETS_TOPIC, { owner: "g", phase: "trailing" });
  history.lose(OFFSETS_TOPIC, 0);
  invariant.positioning("g", 0)(0);
  const { ledger } = history.facts.partition(OFFSETS_TOPIC, 0);
  if (isRestored) ledger.commit(ledger.writtenAt(0)[0]!);
  invariant.positioning("g", 0)(offset);
  expect(fail).toHaveBeenCalledTimes(failures);
});

test("lost share state excuses only the offsets that it had acknowledged", () => {
  const history = new History();
  for (const startOffset of [10, 20]) {
    const share = { partition: 0, leaderEpoch: 0, stateEpoch: null, startOffset, endOffset: startOffset, archived: [] };
    history.commit(SHARES_TOPIC, { owner: "g", share });
  }
  history.lose(SHARES_TOPIC, 1);
  const excuses = new ShareExcuses(history.facts, { group: "g", topic: "orders" });
  expect([9, 10, 19, 20].map((offset) => excuses.lossCount({ partition: 0, offset }))).toEqual([0, 1, 1, 0]);
  expect(excuses.lossCount({ partition: 1, offset: 10 })).toBe(0);
});

test("a loss leaves other producers, surviving deletions and later deletions checked", () => {
  const history = new History();
  for (const producerId of [1, 2]) history.commit("orders", { producerId });
  const partition = history.facts.partition("orders", 0);
  partition.confirmedDeletions.push({ offset: 2, leaderEpoch: 0 });
  history.lose("orders", 1);
  expect([1, 2].filter((producerId) => mayHaveSequenceGap(partition, { ...SESSION, producerId }))).toEqual([2]);
  expect(confirmedLogStart(partition)).toBe(1);
  partition.confirmedDeletions.push({ offset: 5, leaderEpoch: 1 });
  expect(confirmedLogStart(partition)).toBe(5);
});

test("a loss excuses no sequence error after the session has continued", () => {
  const history = new History();
  history.commit("orders", { baseSequence: 0 });
  history.lose("orders", 0);
  history.commit("orders", { baseSequence: 1, leaderEpoch: 1 });
  const partition = history.facts.partition("orders", 0);
  expect([1, 2].filter((baseSequence) => mayHaveSequenceGap(partition, { ...SESSION, baseSequence }))).toEqual([1]);
});

test("a lossy election excuses only the source gaps of earlier epochs that the elected log lacks", () => {
  const partition = new History().facts.partition("mirrored", 0);
  partition.sourceGaps = new Set([0, 1, 3]);
  const truncatedIn = (leaderEpoch: number) =>
    [0, 1, 2, 3].filter((offset) => isTruncatedSourceGap(partition, { offset, leaderEpoch }));
  partition.row = rowWith({ leader: 0, leaderEpoch: 1 });
  partition.mirrors.set(0, { end: 1 } as never);
  expect(truncatedIn(0)).toEqual([]);
  noteLossyElection(partition, { atMs: 0, knowsDeletions: true });
  expect(truncatedIn(0)).toEqual([1, 3]);
  expect(truncatedIn(1)).toEqual([]);
});

test.each([GroupOracle, OwnerOracle])("a lost commit leaves other commits and owners checked: %p", (Oracle) => {
  const history = new History();
  const oracle = new Oracle(history.facts, () => {});
  const owner = { group: "g", generation: 1, member: "a" };
  oracle.assigned("g", 1, { member: "a", partitions: [0, 1] });
  for (const [at, partition] of [0, 1, 0].entries()) {
    const commit = { partition, offset: 10 * (at + 1) };
    history.commit(OFFSETS_TOPIC, { owner: "g", commit });
    oracle.committing({ ...owner, ...commit })(0);
  }
  history.lose(OFFSETS_TOPIC, 2);
  const mayFetch = (partition: number, offset: number): boolean => {
    history.facts.violation = null;
    oracle.fetching({ ...owner, partition })(offset);
    return history.facts.violation === null;
  };
  expect([mayFetch(0, 9), mayFetch(1, 19), mayFetch(0, 10)]).toEqual([false, false, true]);
  oracle.assigned("g", 1, { member: "b", partitions: [0] });
  expect(history.facts.violation?.invariant).toBe(7);
});

test.each<[string, Permit | null, { lost?: number[]; incomplete?: number[]; logEnd?: number; atMs?: number }]>([
  ["has lost its page cache", "expiredWait", {}],
  ["has answered too recently", null, { atMs: 599 }],
  ["was out of sync", null, { lost: [] }],
  ["has a damaged disk", null, { incomplete: [0] }],
  ["was emptied", null, { logEnd: 0 }],
])("while an eligible replica is absent, electing a replica that %s has the permit %s", (_, permit, options) => {
  const { logEnd = 5, atMs = 600, ...members } = options;
  const history = new History();
  const [permits, partition] = [new ElectionPermits(history.facts), history.facts.partition("orders", 0)];
  const before = rowWith({ leader: -1, leaderEpoch: 1, elr: [2], lost: [0], ...members });
  partition.row = before;
  partition.mirrors.set(0, { end: logEnd } as never);
  partition.provenEnds.set(0, 10);
  history.nowMs = 100;
  const ends = [{ topicId: "orders", partition: 0, lastEpoch: 0, logEnd }];
  permits.brokerSaid(0, { type: "logEnds", query: 1, ends } as never);
  history.nowMs = atMs;
  const after = rowWith({ leader: 0, leaderEpoch: 2, lossyEpoch: 2 });
  expect(permits.rowCommitted({ partition, before, after, controllerEpoch: 1 })).toBe(permit);
});

test.each<[string, Permit | null, { atMs?: number; elr?: number[]; isForced?: true; lossyEpoch?: number }]>([
  ["precedes the recovery timeout", null, { atMs: 499 }],
  ["follows the recovery timeout", "expiredWait", { atMs: 500 }],
  ["passes over an eligible replica after the recovery timeout", null, { atMs: 500, elr: [2] }],
  ["is forced", "forcedElection", { isForced: true }],
  ["is forced, but not reported as lossy", null, { isForced: true, lossyEpoch: 0 }],
])("an election that %s has the permit %s", (_, permit, { atMs = 0, elr = [], isForced, lossyEpoch = 2 }) => {
  const history = new History();
  const [permits, partition] = [new ElectionPermits(history.facts), history.facts.partition("orders", 0)];
  const commit = (after: PartitionRow): Permit | null => {
    const before = partition.row;
    partition.row = after;
    return permits.rowCommitted({ partition, before, after, controllerEpoch: 1 });
  };
  commit(rowWith({ leader: -1, leaderEpoch: 1, elr }));
  history.nowMs = atMs;
  if (isForced) partition.electionRequests.add({});
  expect(commit(rowWith({ leader: 0, leaderEpoch: 2, lossyEpoch }))).toBe(permit);
});
