import { expect, test } from "@jest/globals";
import { batchOf } from "../../../broker/storage/testing/log-fixture.ts";
import { headerOf } from "../oracle/damaged-records.ts";
import { Facts } from "../oracle/facts.ts";
import { validBatchAt } from "../oracle/file-mirror.ts";
import type { LedgerRecord } from "../oracle/ledger.ts";
import { ReplicaMirror } from "../oracle/replica-mirror.ts";
import { Volume } from "../world/volume.ts";
import { FaultModel, forgesEpoch, isPartOf } from "./fault-model.ts";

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

test.each([
  ["the same epoch before one intact batch is a documented limit", { epoch: 2, count: 3, recoveryPoint: 0 }, true],
  ["the same epoch before two intact batches is injected", { epoch: 2, count: 4, recoveryPoint: 0 }, false],
  ["the same epoch below the recovery point is injected", { epoch: 2, count: 3, recoveryPoint: 1 }, false],
  ["another epoch is injected", { epoch: 4, count: 3, recoveryPoint: 0 }, false],
])("beside a flipped epoch, a flip to %s", (_, { epoch, count, recoveryPoint }, expected) => {
  const logWith = (...epochs: number[]): Uint8Array =>
    Buffer.concat(
      Array.from({ length: count }, (_, at) => {
        const batch = Buffer.from(batchOf([`value ${at}`]));
        batch.writeBigInt64BE(BigInt(at), 0);
        batch.writeInt32BE(epochs[at] ?? 0, LEADER_EPOCH_AT);
        return batch;
      }),
    );
  const volume = new Volume();
  volume.createFile("recovery-point-offset-checkpoint")!.write(Buffer.from(`0\n1\nt 0 ${recoveryPoint}\n`), 0);
  const file = volume.createFile("00000000000000000000.log")!;
  file.write(logWith(2), 0);
  const mirror = { folder: { name: "t-0", parent: volume.root }, files: [{ file }] } as never;
  const partition = new Facts(() => 0).partition("t", 0);
  partition.alteredHeaders.add(headerOf(validBatchAt(file.content, 0)!));

  expect(forgesEpoch(partition, { mirror, contentAfter: () => logWith(2, epoch) })).toBe(expected);
});
