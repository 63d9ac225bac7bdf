/* Offsets and timestamps are numbers, as in the broker (ADR 1). Keys and values travel as text. */

export interface RecordFilter {
  readonly kind: "text" | "cel";
  readonly source: string;
}

export const FILTER_LENGTH_MAX = 2000;
export const COLUMNS_MAX = 8;

/** Leads to a field of a key or value that is JSON. Numbers are indexes of arrays. */
export type FieldPath = readonly ["key" | "value", ...(string | number)[]];

/** The offsets from `from` up to, but not including, `to`. */
export interface OffsetRange {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

export interface RecordPosition {
  readonly partition: number;
  readonly offset: number;
}

export interface RecordQuery {
  readonly topic: string;
  /** Null selects all partitions. */
  readonly partitions: readonly number[] | null;
  readonly isCommittedOnly: boolean;
  readonly filter: RecordFilter | null;
}

export type Extent =
  | { readonly kind: "all" }
  | { readonly kind: "since" | "until"; readonly timestampMs: number }
  | { readonly kind: "offset"; readonly offset: number }
  /** Continues an earlier request. The query's `partitions` are then ignored. */
  | { readonly kind: "ranges"; readonly ranges: readonly OffsetRange[] };

/** The extent starts at, or ends before, the first record of this time or later. `until` includes its own time. */
export const boundaryMsOf = ({ kind, timestampMs }: Extract<Extent, { timestampMs: number }>): number =>
  kind === "until" ? timestampMs + 1 : timestampMs;

/** A key, a value, or a header's value. */
export interface FieldView {
  /** `decoded` has a schema; `undecodable` names one, and `error` says why it did not decode. */
  readonly kind: "null" | "empty" | "text" | "binary" | "decoded" | "undecodable";
  /** As stored, before decoding. */
  readonly sizeBytes: number;
  /** JSON if `decoded`, and hexadecimal digits if `binary` or `undecodable`. */
  readonly text: string;
  readonly isTruncated: boolean;
  readonly schema?: { readonly id: string; readonly format: string; readonly name: string | null };
  readonly error?: string;
}

/** `pending`: at or after the last stable offset, so consumers with read_committed do not get it yet. */
export type TransactionState = "committed" | "aborted" | "pending";

export interface RecordRow extends RecordPosition {
  /** Null outside a transaction. */
  readonly transaction: TransactionState | null;
  /** −1 if the record has none. */
  readonly timestampMs: number;
  readonly key: FieldView;
  readonly value: FieldView;
  /** One for each requested column; null where the record has no such field. */
  readonly cells: readonly (string | null)[];
}

export interface FieldDetail extends FieldView {
  /** The first stored bytes, as hexadecimal digits. */
  readonly hex: string;
  /** The schema id that the bytes seem to name, if the console has no registry to decode them with. */
  readonly unusedSchemaId: string | null;
  /** Why the built-in registry does not decode bytes that seem to name a schema. */
  readonly plainReason: string | null;
}

export interface RecordDetail extends RecordPosition {
  readonly timestampMs: number;
  readonly isLogAppendTime: boolean;
  readonly compression: string;
  readonly transaction: TransactionState | null;
  readonly key: FieldDetail;
  readonly value: FieldDetail;
  /** The first of `headerCount`. */
  readonly headers: readonly { readonly name: string; readonly value: FieldView }[];
  readonly headerCount: number;
}

export interface Tally {
  readonly records: number;
  /** As stored, so possibly compressed. */
  readonly bytes: number;
  /** Records that name a schema, and could not be decoded with it. */
  readonly undecodable: number;
  /** Records for which the CEL filter gave an error instead of true or false. */
  readonly unevaluated: number;
}

export const NO_TALLY: Tally = { records: 0, bytes: 0, undecodable: 0, unevaluated: 0 };

export const sumOf = (a: Tally, b: Tally): Tally => ({
  records: a.records + b.records,
  bytes: a.bytes + b.bytes,
  undecodable: a.undecodable + b.undecodable,
  unevaluated: a.unevaluated + b.unevaluated,
});

/** What has changed since the previous event of the stream. */
export interface Findings {
  readonly tally: Tally;
  /** What could not be read, and why. */
  readonly notes: readonly string[];
  /** The first error of the CEL filter. */
  readonly filterError: string | null;
  /** Why some partitions are being retried at the moment. */
  readonly waitingFor: string | null;
}

export interface ScanProgress extends Findings {
  /**
   * The offsets that are still to be read. The first event has every partition, and later ones those that changed.
   * Together with the records of the same event it is exact: continuing from it neither repeats nor omits a record.
   */
  readonly remaining: readonly OffsetRange[];
  /** The time that every partition has been read to. */
  readonly reachedMs: number | null;
  /** Of the whole topic, when the extent was determined. */
  readonly partitionCount: number;
}

export interface TailPosition extends RecordPosition {
  /** Lets the resumed tail detect a truncation below `offset`. */
  readonly leaderEpoch?: number | undefined;
}

export interface TailEvent extends Findings {
  /** Oldest first. */
  readonly rows: readonly RecordRow[];
  /** About: records that arrived too fast to be shown. */
  readonly skipped: number;
  /** About: records that the filter has not seen yet. */
  readonly behind: number;
  /** Where to resume. The first event has every partition, and later ones those that changed. */
  readonly positions: readonly TailPosition[];
  /** The last stable offsets of those partitions. Transactions below them have ended. */
  readonly stableOffsets: readonly RecordPosition[];
}

export interface TypedBytes {
  readonly encoding: "utf8" | "hex" | "base64";
  readonly text: string;
}

/** JSON that is encoded with a schema of the registry. */
export interface TypedJson {
  readonly encoding: "schema";
  readonly text: string;
  /** `latest`, `version:N` or `id:N`. */
  readonly schema: string;
  /** The Protobuf message. */
  readonly message: string | null;
}

export type PartitionerName = "java" | "librdkafka" | "same";

interface RecordAddress extends RecordPosition {
  readonly topic: string;
  /** As Kafka prints it. If the topic has another id, the request fails as `gone`. */
  readonly topicId?: string | undefined;
}

interface Destination {
  readonly topic: string;
  readonly partition: number | null;
  /**
   * Applies if the partition is null. By default a new record uses Java's hash, and a record that is resent to its
   * own topic keeps its partition. Resending a key to another topic with several partitions has no default.
   */
  readonly partitioner?: PartitionerName | undefined;
}

export interface RecordsApi {
  /** Merges the partitions by time, and ends after `limit` records or at the end of the extent. */
  "records.read": {
    input: RecordQuery & {
      readonly extent: Extent;
      readonly isNewestFirst: boolean;
      readonly columns: readonly FieldPath[];
      readonly limit: number;
    };
    event: ScanProgress & { readonly rows: readonly RecordRow[] };
  };
  /** Starts at `from`. A partition that it does not list starts at its end, or at its log start if it is new. */
  "records.tail": {
    input: RecordQuery & {
      readonly from: readonly TailPosition[];
      /** As the first read reported it. Partitions from this number on are new. */
      readonly partitionCount: number;
      readonly columns: readonly FieldPath[];
    };
    event: TailEvent;
  };
  /** The texts add up to lines for `tidemark produce --format json`, oldest first within each partition. */
  "records.export": {
    input: RecordQuery & { readonly extent: Extent };
    event: { readonly text: string } | (ScanProgress & { readonly exported: number });
  };
  "records.describe": { input: RecordAddress; output: RecordDetail & { readonly topicId: string } };
  /** The stored bytes of a key or value, in pieces. */
  "records.download": {
    input: RecordAddress & { readonly part: "key" | "value" };
    event: { readonly base64: string };
  };
  /** Whether the topic has a subject for each part. False also if the registry is unavailable or denies access. */
  "records.subjects": {
    input: { readonly topic: string };
    output: { readonly key: boolean; readonly value: boolean };
  };
  "records.produce": {
    input: Destination & {
      readonly key: TypedBytes | TypedJson | null;
      readonly value: TypedBytes | TypedJson | null;
      readonly headers: readonly { readonly name: string; readonly value: string }[];
    };
    output: RecordPosition;
  };
  /** Compares the record's schema ids with the subjects of the topic to which it would be resent. */
  "records.checkResend": {
    input: { readonly from: RecordAddress; readonly topic: string };
    output: { readonly warnings: readonly string[] };
  };
  /** Writes the stored key, value and headers again, with the current time. */
  "records.resend": { input: { readonly from: RecordAddress; readonly to: Destination }; output: RecordPosition };
}
