import { expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset, TopicId } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { StateBatch } from "../delivery/share-state-store.ts";
import { readShareRecord, snapshotRecord, updateRecord } from "./share-records.ts";
import type { ShareState } from "./share-state.ts";
import { StoredShares } from "./stored-shares.ts";

const key = { group: "g", topicId: "00112233445566778899aabbccddeeff" as TopicId, partition: 3 };
const batch: StateBatch = {
  firstOffset: 12 as Offset,
  lastOffset: 14 as Offset,
  deliveryState: 2,
  deliveryCount: 1,
};
const state: ShareState = {
  snapshotEpoch: 1,
  stateEpoch: 2,
  leaderEpoch: 5 as LeaderEpoch,
  startOffset: 10 as Offset,
  batches: [batch],
  updates: 0,
  createdMs: 100,
};
const hex = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString("hex");

test("a snapshot is written as Kafka writes it", () => {
  const record = snapshotRecord(key, state, 200);
  expect(hex(record.key)).toBe("0000" + "000167" + key.topicId + "00000003");
  const batches = "02" + "000000000000000c" + "000000000000000e" + "02" + "0001" + "00";
  const endedTag = "01" + "00" + "04" + "00000003";
  const epochs = "00000001" + "00000002" + "00000005" + "000000000000000a";
  expect(hex(record.value)).toBe("0000" + epochs + "0000000000000064" + "00000000000000c8" + batches + endedTag);
  expect(readShareRecord(record.key, record.value)).toEqual({ kind: "snapshot", key, state });
});

test("an update says what has changed since", () => {
  const update = { snapshotEpoch: 1, leaderEpoch: 5 as LeaderEpoch, startOffset: 10 as Offset, batches: [batch] };
  const record = updateRecord(key, update, state);
  expect(hex(record.key).slice(0, 4)).toBe("0001");
  expect(readShareRecord(record.key, record.value)).toEqual({ kind: "update", key, update });
});

test("a state is deleted by a snapshot without a value", () => {
  const record = snapshotRecord(key, null, 200);
  expect(record.value).toBeNull();
  expect(readShareRecord(record.key, record.value)).toEqual({ kind: "snapshot", key, state: null });
});

test("records of later versions, and broken ones, are unknown", () => {
  const record = snapshotRecord(key, state, 200);
  const laterValue = new Uint8Array(record.value!);
  laterValue[1] = 1;
  expect(readShareRecord(record.key, laterValue)).toEqual({ kind: "unknown" });
  expect(readShareRecord(Uint8Array.of(0, 9), null)).toEqual({ kind: "unknown" });
  expect(readShareRecord(record.key, record.value!.subarray(0, 20))).toEqual({ kind: "unknown" });
});

test("a record of a later version is kept until this version writes its key", () => {
  const record = snapshotRecord(key, state, 200);
  const laterValue = new Uint8Array(record.value!);
  laterValue[1] = 1;
  const stored = new StoredShares();
  stored.apply([buildBatch([{ key: record.key, value: laterValue, timestamp: 1 }])]);
  expect([stored.unread.size, stored.shares.size]).toEqual([1, 0]);
  stored.apply([buildBatch([{ ...record, timestamp: 1 }])]);
  expect([stored.unread.size, stored.shares.size]).toEqual([0, 1]);
});

test("snapshots and updates keep the epoch of the last write", () => {
  const written = { ...state, writerEpoch: 0 as LeaderEpoch };
  const records = [snapshotRecord(key, written, 200), updateRecord(key, written, written)];
  const read = records.map((record) => readShareRecord(record.key, record.value));
  expect(read).toMatchObject([{ state: { writerEpoch: 0 } }, { update: { writerEpoch: 0 } }]);
});
