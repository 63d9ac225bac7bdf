import { expect, test } from "@jest/globals";
import { batchOf } from "../../../broker/storage/testing/log-fixture.ts";
import { Facts } from "../oracle/facts.ts";
import type { LedgerRecord } from "../oracle/ledger.ts";
import { ReplicaMirror } from "../oracle/replica-mirror.ts";
import { Volume } from "../world/volume.ts";
import { FaultModel, isPartOf } from "./fault-model.ts";

const LEADER_EPOCH_AT = 12;

test.each([
  ["a batch from after a torn write in the same file is genuine", "own", 0],
  ["a batch of another log is forged", "foreign", 1],
])("in a misdirected write, %s", (_, value, forgedCount) => {
  const own = batchOf(["own"]);
  const volume = new Volume();
  const file = volume.createFile("00000000000000000000.log")!;
  // The zeros before the batch are a torn write, at which the mirror ends.
  file.write(own, 512);
  const facts = new Facts(() => 0);
  const place = { broker: 0, folder: volume.root, topicId: "t", partition: 0 };
  const mirror = new ReplicaMirror({
    ...place,
    namesOf: facts.namesOf("t", 0),
    damage: () => null,
    tiered: () => null,
  });
  mirror.rebuild();
  const after = file.content.slice();
  after.set(value === "own" ? own : batchOf([value]), 100);

  new FaultModel(facts, [], { hasReassignments: false }).record({ mirror, contentAfter: () => after });

  expect(facts.partition("t", 0).damageOf(0).forged.size).toBe(forgedCount);
});

test.each([
  ["a deleted batch that was committed is injected", 0, true],
  ["a batch that was truncated before the log start passed it is not injected", 2, false],
])("an older copy with %s", (_, committedEpoch, expected) => {
  const facts = new Facts(() => 0);
  const place = { broker: 0, folder: new Volume().root, topicId: "t", partition: 0 };
  const mirror = new ReplicaMirror({
    ...place,
    namesOf: facts.namesOf("t", 0),
    damage: () => null,
    tiered: () => null,
  });
  mirror.start = 1;
  facts.partition("t", 0).ledger.commit({ offset: 0, leaderEpoch: committedEpoch } as LedgerRecord);
  const old = Buffer.from(batchOf(["old"]));
  old.writeInt32BE(0, LEADER_EPOCH_AT);

  expect(isPartOf(facts, new Map([["00000000000000000000.log", old]]), mirror)).toBe(expected);
});
