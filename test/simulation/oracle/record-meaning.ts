import { OFFSETS_TOPIC, SCHEMAS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { readOffset, subjectOf } from "../../../broker/groups/group-records.ts";
import { readShareRecord } from "../../../broker/groups/share/coordinator/share-records.ts";
import { readTransactionRecord } from "../../../broker/transactions/transaction-records.ts";
import type { OpenedRecord } from "#protocol/records/record-batch-records.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";

export const DEAD_LETTER_TOPIC = "dlq.sharers";
/** Kafka's number. */
const ARCHIVED = 4;

export interface ProducerSession {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** A snapshot or an update of a share group's state for one partition. */
export interface ShareWrite {
  readonly partition: number;
  readonly leaderEpoch: number;
  /** Null in an update. */
  readonly stateEpoch: number | null;
  readonly startOffset: number;
  /** The record says nothing about the offsets from here on. */
  readonly endOffset: number;
  readonly archived: readonly { readonly firstOffset: number; readonly lastOffset: number }[];
}

/** Who is affected if a record is lost. In `__transaction_state`, the session is the one that the state names. */
export interface RecordMeaning extends ProducerSession {
  /** In a coordinator's log: the group or transactional id that the key names, or a schema's key. Otherwise null. */
  readonly owner: string | null;
  /**
   * - `ongoing`: output or an Ongoing state, which is written while the client is in the transaction.
   * - `trailing`: a marker, a later state or a staged offset. A coordinator may write or rewrite these when the client
   *   has already begun its next transaction.
   * - null: the record is part of no transaction.
   */
  readonly phase: "ongoing" | "trailing" | null;
  readonly share: ShareWrite | null;
  /** Of the record's batch; −1 if it has none. */
  readonly baseSequence: number;
  /** In `__consumer_offsets`: a committed offset, which is −1 in a tombstone. Each group reads one topic. */
  readonly commit?: { readonly partition: number; readonly offset: number };
  /** Of a dead letter: its source, as "partition offset". */
  readonly letter?: string;
}

export function meaningOfBatch({
  producerId,
  producerEpoch,
  baseSequence,
  isTransactional,
  isControl,
}: MirroredBatch): RecordMeaning {
  const phase = isControl ? "trailing" : isTransactional ? "ongoing" : null;
  return { producerId, producerEpoch, baseSequence, owner: null, phase, share: null };
}

export function meaningOfDeadLetter(batch: MirroredBatch, { headers }: OpenedRecord): RecordMeaning {
  const text = (name: string): string => Buffer.from(headers.find(({ key }) => key === name)?.value ?? []).toString();
  return { ...meaningOfBatch(batch), letter: `${text("__dlq.errors.partition")} ${text("__dlq.errors.offset")}` };
}

export function meaningOfCoordinatorRecord(
  topic: string,
  batch: MirroredBatch,
  { key, value }: OpenedRecord,
): RecordMeaning {
  const ofBatch: RecordMeaning = { ...meaningOfBatch(batch), phase: batch.isTransactional ? "trailing" : null };
  if (key === null || key.length < 4) return ofBatch;
  if (topic === SCHEMAS_TOPIC) return { ...ofBatch, owner: Buffer.from(key).toString() };
  // A key starts with an int16 version and a string.
  const bytes = Buffer.from(key);
  const meaning = { ...ofBatch, owner: bytes.toString("utf8", 4, 4 + bytes.readInt16BE(2)) };
  if (topic === SHARES_TOPIC) return { ...meaning, share: shareWriteOf(key, value) };
  const subject = topic === OFFSETS_TOPIC && !batch.isControl ? subjectOf(key) : null;
  if (subject?.kind === "offset") {
    const offset = value === null ? -1 : readOffset(value).offset;
    return { ...meaning, commit: { partition: subject.key.partition, offset } };
  }
  const record = topic === TRANSACTIONS_TOPIC ? readTransactionRecord(key, value) : null;
  if (record?.kind !== "transaction" || record.transaction === null) return meaning;
  const { producerId, producerEpoch, status } = record.transaction;
  const phase = status === "Empty" ? null : status === "Ongoing" ? "ongoing" : "trailing";
  return { ...meaning, producerId, producerEpoch, phase };
}

function shareWriteOf(key: Uint8Array, value: Uint8Array | null): ShareWrite | null {
  const record = readShareRecord(key, value);
  if (record.kind === "unknown") return null;
  const state = record.kind === "snapshot" ? record.state : { ...record.update, stateEpoch: null };
  if (state === null) return null;
  const { leaderEpoch, stateEpoch, startOffset, batches } = state;
  const endOffset = Math.max(startOffset, ...batches.map(({ lastOffset }) => lastOffset + 1));
  const archived = batches.filter(({ deliveryState }) => deliveryState === ARCHIVED);
  return { partition: record.key.partition, leaderEpoch, stateEpoch, startOffset, endOffset, archived };
}
