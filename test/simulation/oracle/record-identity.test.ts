import { expect, test } from "@jest/globals";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { discard } from "./committed-records.ts";
import { noteRemovedSegments, noteStoredLogStart } from "./deleted-records.ts";
import { ElectionPermits } from "./election-permits.ts";
import { Facts } from "./facts.ts";
import { nothingAckedIsLost } from "./invariant-1-nothing-acked-is-lost.ts";
import { checkSetAside } from "./invariant-1-set-aside.ts";
import type { LedgerRecord } from "./ledger.ts";
import { evidenceOf } from "./ledger-evidence.ts";
import { judgeLedgers } from "./ledger-verdict.ts";
import { noteLossyElection } from "./lossy-elections.ts";
import { GONE } from "./record-names.ts";
import { ReplicaMirror } from "./replica-mirror.ts";

const [LEADER, LATE] = [0, 1];
const rowWith = (fields: object): PartitionRow =>
  ({ replicas: [LEADER], isr: [], elr: [], lost: [], leader: LEADER, ...fields }) as never;

/** A partition with retention, whose logs have one record at offset 0. Both brokers are running. */
class History {
  readonly facts = new Facts(() => 0);
  readonly partition = this.facts.partition("orders", 0);

  constructor() {
    this.facts.topics.set("orders", { name: "orders", config: {} } as TopicRow);
    for (const broker of [LEADER, LATE]) this.facts.registry.set(broker, { isFenced: false } as never);
    this.partition.hasRetention = true;
    this.partition.row = rowWith({ leaderEpoch: 1 });
  }

  commit(broker: number, { leaderEpoch }: { leaderEpoch: number }): LedgerRecord {
    const record: LedgerRecord = { offset: 0, leaderEpoch, id: 10 + leaderEpoch, deletedBy: [], loss: null } as never;
    this.partition.ledger.write(record);
    this.partition.ledger.commit(record);
    this.store(broker, record);
    return record;
  }

  store(broker: number, { id, leaderEpoch }: LedgerRecord): ReplicaMirror {
    const mirror = new ReplicaMirror({ broker, folder: { entries: new Map() } } as never);
    mirror.ids = [id];
    mirror.batches = [{ baseOffset: 0, count: 1, leaderEpoch, isIntact: true } as never];
    this.partition.mirrors.set(broker, mirror);
    return mirror;
  }

  /** An election loses the late replica's record, and the leader reuses its offset. */
  reuseOffset(): { lost: LedgerRecord; newer: LedgerRecord } {
    const lost = this.commit(LATE, { leaderEpoch: 0 });
    discard(this.facts, this.partition, { offset: 0, permit: null });
    noteLossyElection(this.partition, { atMs: 0, knowsDeletions: true });
    return { lost, newer: this.commit(LEADER, { leaderEpoch: 1 }) };
  }

  moveLogStart(broker: number): void {
    noteStoredLogStart(this.facts, this.partition, { broker, logStart: 1 });
  }
}

test.each([
  ["must set a lost record aside below the leader's log start", [LEADER], 1],
  ["must set a lost record aside after it has adopted the leader's log start", [LEADER, LATE], 1],
  ["may truncate a lost record that its own retention has deleted", [LATE, LEADER], undefined],
])("a late replica %s", (_, brokers, invariant) => {
  const history = new History();
  const { facts, partition } = history;
  const { lost } = history.reuseOffset();
  for (const broker of brokers) history.moveLogStart(broker);
  checkSetAside(facts, partition, { mirror: partition.mirrors.get(LATE)!, deleted: [lost] });
  expect(facts.violation?.invariant).toBe(invariant);
});

test.each([
  ["follows the new leader must set aside", false],
  ["is fenced may delete", true],
])("a late replica that %s the lost records of its first segment", (_, isFenced) => {
  const history = new History();
  const { facts, partition } = history;
  const { lost } = history.reuseOffset();
  history.moveLogStart(LEADER);
  facts.registry.set(LATE, { isFenced } as never);
  const mirror = partition.mirrors.get(LATE)!;
  Object.assign(mirror, { before: { ...mirror }, start: 1, ids: [], batches: [] });
  expect(noteRemovedSegments(facts, partition, mirror)).toEqual(isFenced ? [] : [lost]);
});

test("a deleted or destroyed record does not excuse the record that reuses its offset", () => {
  const history = new History();
  const { lost, newer } = history.reuseOffset();
  history.moveLogStart(LATE);
  history.partition.noteDestroyed(lost);
  const evidence = [lost, newer].map((record) =>
    evidenceOf(history.facts, history.partition, { record, permit: null }),
  );
  expect(evidence).toMatchObject([
    { isObsolete: true, isDestroyed: true },
    { isObsolete: false, isDestroyed: false },
  ]);
});

test.each([
  ["runs and has its copy is present", { isFenced: false, hasCopy: true }, [LEADER, LATE]],
  ["is fenced is absent", { isFenced: true, hasCopy: true }, [LEADER]],
  ["has deleted its copy is absent", { isFenced: false, hasCopy: false }, [LEADER]],
])("at an election, a removed broker that %s", (_, { isFenced, hasCopy }, present) => {
  const history = new History();
  const { facts, partition } = history;
  if (hasCopy) history.commit(LATE, { leaderEpoch: 0 });
  facts.registry.set(LATE, { isFenced } as never);
  partition.electionRequests.add({});
  const before = rowWith({ leader: -1, leaderEpoch: 1, removed: [LATE] });
  const change = { partition, before, after: rowWith({ leaderEpoch: 2, lossyEpoch: 2 }), controllerEpoch: 1 };
  expect(new ElectionPermits(facts).electionOf(change)?.present).toEqual(present);
});

test.each([
  ["after", "allCopiesDamaged"],
  ["before", "unexcused"],
])("if a disk reverts to an intact copy %s a skip, the loss is %s", (when, cause) => {
  const history = new History();
  const { facts, partition } = history;
  const record = history.commit(LEADER, { leaderEpoch: 0 });
  partition.noteDestroyed(record);
  if (when === "before") history.store(LATE, record);
  const mirror = history.store(LEADER, { ...record, id: GONE });
  nothingAckedIsLost(facts, undefined).mirrorCleaned?.(partition, mirror, [{ ...record, batch: mirror.batches[0]! }]);
  history.store(LATE, when === "after" ? record : { ...record, id: GONE });
  expect(judgeLedgers(facts, { isHealed: true })).toMatchObject({ [cause]: 1 });
});
