import { expect, test } from "@jest/globals";
import { Facts, type PartitionFacts } from "./facts.ts";
import type { LedgerRecord } from "./ledger.ts";
import { noteDeletion, noteSkip } from "./ledger-evidence.ts";
import { judgeLedgers } from "./ledger-verdict.ts";

/** Commits offset 1 of leader epoch 0. */
function commitRecord({ ledger }: PartitionFacts): LedgerRecord {
  const record = { offset: 1, leaderEpoch: 0, id: 7, writtenAtMs: 0, deletedBy: [], loss: null } as never;
  ledger.write(record);
  ledger.commit(record);
  return record;
}

test.each([
  ["after a lost write is not deleted if it was set aside", { isDestroyed: false, strandedOn: [2] }, []],
  ["after a lost write is deleted if only another broker set it aside", { isDestroyed: false, strandedOn: [0] }, [2]],
  ["after injected damage is deleted although it was set aside", { isDestroyed: true, strandedOn: [2] }, [2]],
])("a truncated record %s", (_, { isDestroyed, strandedOn }, deletedBy) => {
  const partition = new Facts(() => 0).partition("orders", 0);
  const record = commitRecord(partition);
  record.strandedOn = new Set(strandedOn);
  const batches = [0, 1].map((baseOffset) => ({ baseOffset, count: 1, leaderEpoch: 0, isIntact: baseOffset === 1 }));
  partition.damageOf(2).add(batches[0] as never, [6], { isMissing: isDestroyed });
  const mirror = { broker: 2, before: { start: 0, ids: [6, 7], batches }, epochAt: () => undefined } as never;
  partition.mirrors.set(2, mirror);
  noteDeletion(partition, mirror, 0);
  expect(record.deletedBy).toEqual(deletedBy);
});

test.each([
  ["is excused if a copy returns only afterwards", false, "allCopiesDamaged"],
  ["is not excused if a copy existed, and is gone at the end", true, "unexcused"],
])("a skip %s", (_, hadCopy, cause) => {
  const facts = new Facts(() => 0);
  facts.topics.set("orders", { name: "orders", config: {} } as never);
  const partition = facts.partition("orders", 0);
  const record = commitRecord(partition);
  partition.destroyed.add(record.offset);
  const holder = { broker: 0, start: 0, epochAt: () => record.leaderEpoch, idAt: () => record.id } as never;
  if (hadCopy) partition.mirrors.set(0, holder);
  noteSkip(partition, record);
  if (hadCopy) partition.mirrors.delete(0);
  else partition.mirrors.set(0, holder);
  expect(judgeLedgers(facts, { isHealed: true })).toMatchObject({ [cause]: 1 });
});
