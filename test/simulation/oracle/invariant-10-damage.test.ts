import { expect, test } from "@jest/globals";
import { batchOf } from "../../../broker/storage/testing/log-fixture.ts";
import { Volume } from "../world/volume.ts";
import { headerOf } from "./damaged-records.ts";
import { Facts } from "./facts.ts";
import { validBatchAt } from "./file-mirror.ts";
import { damageIsContained } from "./invariant-10-damage.ts";

const LEADER_EPOCH_AT = 12;

test.each([
  ["is a retry if the damage is truncated and its epoch has begun", { isTruncated: true, leaderEpoch: 9 }, undefined],
  ["is a copy while the damaged replica has it", { isTruncated: false, leaderEpoch: 9 }, 10],
  ["is a copy in another leader epoch", { isTruncated: true, leaderEpoch: 8 }, 10],
])("a new batch that equals a damaged batch %s", (_, { isTruncated, leaderEpoch }, invariant) => {
  const bytes = Buffer.from(batchOf(["value"]));
  bytes.writeInt32BE(9, LEADER_EPOCH_AT);
  const batch = validBatchAt(bytes, 0)!;
  const volume = new Volume();
  if (!isTruncated) volume.createFile("00000000000000000000.log")!.write(bytes, 0);
  const facts = new Facts(() => 0);
  const partition = facts.partition("orders", 0);
  partition.row = { leader: 0, leaderEpoch } as never;
  partition.mirrors.set(1, { folder: volume.root } as never);
  partition.damageOf(1).forged.add(headerOf(batch));
  partition.alteredHeaders.add(headerOf(batch));

  damageIsContained(facts).mirrorGrew!(partition, { broker: 2, batches: [batch], batchIndexOf: () => 0 } as never, 0);

  expect(facts.violation?.invariant).toBe(invariant);
});
