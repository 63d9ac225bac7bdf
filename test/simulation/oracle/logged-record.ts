import {
  baseOffsetOf,
  baseSequenceOf,
  isControl,
  isTransactional,
  leaderEpochOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { commitOfMarker } from "../clients/committed-view.ts";
import { transactionOf } from "../clients/copier.ts";

/** One record of a log, in a form that can be compared between clusters. */
export interface LoggedRecord {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly producerId: number;
  /** Meaningless without a producer id. */
  readonly sequence: number;
  /** Timestamp, key, value and headers. */
  readonly content: string;
  readonly key: string | null;
  readonly isTombstone: boolean;
  /** Of a transaction marker: whether it commits. Null for any other record. */
  readonly isCommitMarker: boolean | null;
  readonly isTransactional: boolean;
  /** The name that a copier has written into the record. */
  readonly transaction: string | null;
}

const textOf = (bytes: Uint8Array | null): string | null =>
  bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");

export function* loggedRecordsOf(bytes: Uint8Array, at: number): Generator<LoggedRecord> {
  const ofBatch = {
    leaderEpoch: leaderEpochOf(bytes, at),
    producerId: producerIdOf(bytes, at),
    isCommitMarker: commitOfMarker(bytes, at),
    isTransactional: isTransactional(bytes, at) && !isControl(bytes, at),
  };
  for (const record of recordsOf(bytes, at)) {
    const [key, value] = [textOf(record.key), textOf(record.value)];
    const headers = record.headers.map((header) => textOf(header.value));
    yield {
      ...ofBatch,
      offset: record.offset,
      sequence: baseSequenceOf(bytes, at) + record.offset - baseOffsetOf(bytes, at),
      content: `${record.timestamp} ${key} ${value} ${headers.join()}`,
      key,
      isTombstone: value === null,
      transaction: ofBatch.isTransactional ? transactionOf(value ?? headers[0] ?? "") : null,
    };
  }
}
