import type { StoredRecord } from "../coordination/coordinator-log.ts";
import { compileReader, compileWriter } from "#protocol/codec.ts";
import { isMalformed } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import { array, boolean, type Infer, int8, int16, int32, int64, string, topicId } from "#protocol/schema.ts";
import { Writer } from "#protocol/writer.ts";
import type { PartitionSet } from "./partition-set.ts";
import type { Transaction, TransactionStatus } from "./transaction-state.ts";

/*
 * Records of `__transaction_state`, in the versions that Kafka 4 writes, so that Kafka's tools can read them. Keys and
 * values begin with their version. A key of version 0 names a transactional id. A null value deletes it. Source:
 * Kafka's message definitions (TransactionLogKey, TransactionLogValue).
 */

const KEY_VERSION = 0;
const VALUE_VERSION = 1;
const NONE = -1;
/**
 * Kafka 4.4 does not store the epoch before the last one. Its readers skip tags that they do not know; this one is far
 * from those that Kafka gives out.
 */
const PREVIOUS_EPOCH_TAG = 10_000;
const FENCES_OTHER_IDS_TAG = 10_001;
const COORDINATOR_EPOCH_TAG = 10_002;
const WRITTEN_MARKERS_TAG = 10_003;
const ABORT_EVIDENCE_TAG = 10_004;
const MAY_LACK_PARTITIONS_TAG = 10_005;
/** The index is the stored value. */
const ABORT_EVIDENCE = [undefined, "listed", "dropped"] as const;

const keyShape = { transactionalId: string };

const writtenMarkerShape = {
  topicId,
  partition: int32,
  isCommit: boolean,
  firstOffset: int64,
  firstLeaderEpoch: int32,
  highWatermark: int64,
  leaderEpoch: int32,
};

const valueShape = {
  producerId: int64,
  previousProducerId: int64.since(1).default(NONE).tagged(0).ignorable(),
  nextProducerId: int64.since(1).default(NONE).tagged(1).ignorable(),
  producerEpoch: int16,
  transactionTimeoutMs: int32,
  transactionStatus: int8,
  /** Null when the status is Empty. */
  transactionPartitions: array({ topic: string, partitionIds: array(int32) }).nullable(),
  transactionLastUpdateTimestampMs: int64,
  transactionStartTimestampMs: int64,
  clientTransactionVersion: int16.since(1).tagged(2).ignorable(),
  previousProducerEpoch: int16.since(1).default(NONE).tagged(PREVIOUS_EPOCH_TAG).ignorable(),
  fencesOtherIds: boolean.since(1).default(false).tagged(FENCES_OTHER_IDS_TAG).ignorable(),
  coordinatorEpoch: int32.since(1).default(NONE).tagged(COORDINATOR_EPOCH_TAG).ignorable(),
  writtenMarkers: array(writtenMarkerShape).since(1).tagged(WRITTEN_MARKERS_TAG).ignorable(),
  abortEvidence: int8.since(1).tagged(ABORT_EVIDENCE_TAG).ignorable(),
  mayLackPartitions: boolean.since(1).default(false).tagged(MAY_LACK_PARTITIONS_TAG).ignorable(),
};

type Value = Infer<typeof valueShape>;

/** Kafka's numbers. */
const numbers: Readonly<Record<TransactionStatus, number>> = {
  Empty: 0,
  Ongoing: 1,
  PrepareCommit: 2,
  PrepareAbort: 3,
  CompleteCommit: 4,
  CompleteAbort: 5,
};
const statuses = new Map(Object.entries(numbers).map(([status, number]) => [number, status as TransactionStatus]));

export type TransactionRecord =
  | { readonly kind: "transaction"; readonly transactionalId: string; readonly transaction: Transaction | null }
  /** A transactional id whose state is of a later Kafka. */
  | { readonly kind: "unreadable"; readonly transactionalId: string }
  /** A record of a later Kafka, about something else. */
  | { readonly kind: "unknown" };

/** The record of a transactional id; null deletes it. */
export const transactionRecord = (transactionalId: string, transaction: Transaction | null): StoredRecord => ({
  key: written(writeKey, KEY_VERSION, { transactionalId }),
  value: transaction === null ? null : written(writeValue, VALUE_VERSION, valueOf(transaction)),
});

/** Never throws: what cannot be read is kept as it is. */
export function readTransactionRecord(key: Uint8Array, value: Uint8Array | null): TransactionRecord {
  const transactionalId = read(key, keyReaders);
  if (transactionalId === null) return { kind: "unknown" };
  if (value === null) return { kind: "transaction", transactionalId, transaction: null };
  const transaction = read(value, valueReaders);
  return transaction === null
    ? { kind: "unreadable", transactionalId }
    : { kind: "transaction", transactionalId, transaction };
}

/** Null when the bytes are of a version without a reader, or malformed. */
function read<T>(bytes: Uint8Array, readers: readonly ((reader: Reader) => T | null)[]): T | null {
  try {
    const reader = new Reader(bytes);
    return readers[reader.int16()]?.(reader) ?? null;
  } catch (error) {
    if (isMalformed(error)) return null;
    throw error;
  }
}

function transactionOf(value: Value): Transaction | null {
  const status = statuses.get(value.transactionStatus);
  if (status === undefined) return null;
  const partitions: PartitionSet = new Map(
    (value.transactionPartitions ?? []).map(({ topic, partitionIds }) => [topic, new Set(partitionIds)]),
  );
  return {
    status,
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    previousProducerId: value.previousProducerId,
    previousEpoch: value.previousProducerEpoch,
    nextProducerId: value.nextProducerId,
    timeoutMs: value.transactionTimeoutMs,
    partitions,
    startMs: value.transactionStartTimestampMs,
    updateMs: value.transactionLastUpdateTimestampMs,
    version: value.clientTransactionVersion,
    ...(value.fencesOtherIds ? { fencesOtherIds: true } : {}),
    ...(value.coordinatorEpoch === NONE ? {} : { coordinatorEpoch: value.coordinatorEpoch }),
    ...(value.writtenMarkers.length === 0 ? {} : { writtenMarkers: value.writtenMarkers }),
    ...(value.abortEvidence === 0 ? {} : { abortEvidence: ABORT_EVIDENCE[value.abortEvidence] ?? "dropped" }),
    ...(value.mayLackPartitions ? { mayLackPartitions: true } : {}),
  };
}

const valueOf = (transaction: Transaction): Value => ({
  producerId: transaction.producerId,
  previousProducerId: transaction.previousProducerId,
  nextProducerId: transaction.nextProducerId,
  producerEpoch: transaction.producerEpoch,
  transactionTimeoutMs: transaction.timeoutMs,
  transactionStatus: numbers[transaction.status],
  transactionPartitions:
    transaction.status === "Empty"
      ? null
      : [...transaction.partitions].map(([topic, partitionIds]) => ({ topic, partitionIds: [...partitionIds] })),
  transactionLastUpdateTimestampMs: transaction.updateMs,
  transactionStartTimestampMs: transaction.startMs,
  clientTransactionVersion: transaction.version,
  previousProducerEpoch: transaction.previousEpoch,
  fencesOtherIds: transaction.fencesOtherIds ?? false,
  coordinatorEpoch: transaction.coordinatorEpoch ?? NONE,
  writtenMarkers: [...(transaction.writtenMarkers ?? [])],
  abortEvidence: ABORT_EVIDENCE.indexOf(transaction.abortEvidence),
  mayLackPartitions: transaction.mayLackPartitions ?? false,
});

function written(write: (writer: Writer, value: unknown) => void, version: number, value: unknown): Uint8Array {
  const writer = new Writer();
  writer.int16(version);
  write(writer, value);
  return Buffer.concat(writer.chunks());
}

const keyTarget = { name: "TransactionLogKey", version: KEY_VERSION, isFlexible: false };
const readKey = compileReader(keyShape, keyTarget);
const keyReaders = [(reader: Reader) => (readKey(reader) as Infer<typeof keyShape>).transactionalId];
const writeKey = compileWriter(keyShape, keyTarget);
const valueReaders = [0, 1].map((version) => {
  const readValue = compileReader(valueShape, { name: "TransactionLogValue", version, isFlexible: version >= 1 });
  return (reader: Reader) => transactionOf(readValue(reader) as Value);
});
const writeValue = compileWriter(valueShape, { name: "TransactionLogValue", version: VALUE_VERSION, isFlexible: true });
