import { expect, test } from "@jest/globals";
import { NO_PARTITIONS, withPartitions } from "./partition-set.ts";
import { readTransactionRecord, transactionRecord } from "./transaction-records.ts";
import type { Transaction } from "./transaction-state.ts";

const transaction: Transaction = {
  status: "PrepareCommit",
  producerId: 7,
  producerEpoch: 32_767,
  previousProducerId: 7,
  previousEpoch: 32_766,
  nextProducerId: 9,
  timeoutMs: 60_000,
  partitions: withPartitions(NO_PARTITIONS, [{ topic: "t", partition: 1 }]),
  startMs: 1_700_000_000_000,
  updateMs: 1_700_000_000_001,
  version: 2,
};

const hex = (bytes: Uint8Array | null): string => Buffer.from(bytes ?? []).toString("hex");

test("a state is read as it was written, with everything that a retry needs", () => {
  const { key, value } = transactionRecord("id", transaction);
  expect(readTransactionRecord(key, value)).toEqual({ kind: "transaction", transactionalId: "id", transaction });
  const empty: Transaction = { ...transaction, status: "Empty", partitions: NO_PARTITIONS };
  const written = transactionRecord("id", empty);
  expect(readTransactionRecord(written.key, written.value)).toMatchObject({ transaction: empty });
});

test("records have Kafka's bytes", () => {
  const plain: Transaction = {
    ...transaction,
    status: "Empty",
    producerEpoch: 1,
    previousProducerId: -1,
    previousEpoch: -1,
    nextProducerId: -1,
    partitions: NO_PARTITIONS,
    startMs: -1,
    updateMs: 2,
    version: 0,
  };
  const { key, value } = transactionRecord("id", plain);
  // Version 0, and the id.
  expect(hex(key)).toBe(["0000", "0002", "6964"].join(""));
  // Version 1, producer id, epoch, time-out, status, no partitions, last update, start, no tags.
  const fields = [
    "0001",
    "0000000000000007",
    "0001",
    "0000ea60",
    "00",
    "00",
    "0000000000000002",
    "ffffffffffffffff",
    "00",
  ];
  expect(hex(value)).toBe(fields.join(""));
});

test("a value of Kafka's version 0 is read", () => {
  const { key } = transactionRecord("id", null);
  const partitions = ["00000001", "0001", "74", "00000002", "00000000", "00000003"];
  const fields = [
    "0000",
    "0000000000000007",
    "0001",
    "0000ea60",
    "01",
    ...partitions,
    "0000000000000002",
    "0000000000000001",
  ];
  expect(readTransactionRecord(key, Buffer.from(fields.join(""), "hex"))).toMatchObject({
    transaction: { status: "Ongoing", producerId: 7, producerEpoch: 1, previousEpoch: -1, version: 0 },
  });
});

test("what a later version wrote is told apart", () => {
  const { key } = transactionRecord("id", null);
  expect(readTransactionRecord(key, null)).toEqual({ kind: "transaction", transactionalId: "id", transaction: null });
  for (const value of ["0002", "0001", "", "0001000000"]) {
    expect(readTransactionRecord(key, Buffer.from(value, "hex"))).toEqual({
      kind: "unreadable",
      transactionalId: "id",
    });
  }
  for (const other of ["0001", "", "00", "0000"]) {
    expect(readTransactionRecord(Buffer.from(other, "hex"), null)).toEqual({ kind: "unknown" });
  }
});

test("a stored state that fences other producer ids is read and written unchanged", () => {
  const value = Buffer.from("000100000000000000070000000003e800000000000000000005ffffffffffffffff01914e0101", "hex");
  const record = readTransactionRecord(transactionRecord("x", null).key, value);
  const transaction = record.kind === "transaction" ? record.transaction : null;
  expect(transaction).toMatchObject({ producerId: 7, fencesOtherIds: true });
  expect(transactionRecord("x", transaction).value).toEqual(value);
});

test("a stored state with its coordinator's epoch and a written marker is read and written unchanged", () => {
  const topicId = "000000000000000000000000000000ab";
  const fields = ["0001", "0000000000000007", "0000", "000003e8", "04", "01", "0000000000000005", "0000000000000004"];
  // Partition 1, committed, first offset 16 in leader epoch 2, high watermark 32 in leader epoch 3, no tags.
  const marker = [topicId, "00000001", "01", "0000000000000010", "00000002", "0000000000000020", "00000003", "00"];
  const tags = ["02", "924e", "04", "00000009", "934e", "2f", "02", ...marker];
  const value = Buffer.from([...fields, ...tags].join(""), "hex");
  const record = readTransactionRecord(transactionRecord("x", null).key, value);
  const transaction = record.kind === "transaction" ? record.transaction : null;
  const positions = { firstOffset: 16, firstLeaderEpoch: 2, highWatermark: 32, leaderEpoch: 3 };
  expect(transaction).toMatchObject({
    status: "CompleteCommit",
    coordinatorEpoch: 9,
    writtenMarkers: [{ partition: 1, isCommit: true, ...positions }],
  });
  expect(transactionRecord("x", transaction).value).toEqual(value);
});

test.each([
  ["01", "listed"],
  ["02", "dropped"],
])("a stored state whose evidence of aborts is %s is read as %s, and written unchanged", (stored, abortEvidence) => {
  const fields = ["0001", "0000000000000007", "0000", "000003e8", "04", "01", "0000000000000005", "0000000000000004"];
  const value = Buffer.from([...fields, "01", "944e", "01", stored].join(""), "hex");
  const record = readTransactionRecord(transactionRecord("x", null).key, value);
  const transaction = record.kind === "transaction" ? record.transaction : null;
  expect(transaction).toMatchObject({ abortEvidence });
  expect(transactionRecord("x", transaction).value).toEqual(value);
});
