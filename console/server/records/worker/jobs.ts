/* The messages between the main thread and a worker thread. */
import type { ErrorCode } from "#base/errors.ts";
import type { FetchedPartition } from "../../../../client/consumer/fetch-request.ts";
import type { EncoderOptions } from "../../../../client/schemas/encoding/schema-encoder.ts";
import type { RegisteredSchema, SchemaRequest } from "../../../../client/schemas/registered-schema.ts";
import type { Problem } from "../../../api/problem.ts";
import type { FieldPath, OffsetRange, RecordDetail, RecordFilter, RecordRow, Tally } from "../../../api/records.ts";
import type { SchemaIds } from "../../../../client/schemas/schema-ids.ts";

/** In place of a partition in `position`, before a worker has reached a record. */
export const [LOADING, COMPILING] = [-1, -2];

export interface WorkerSetup {
  readonly hasExternalRegistry: boolean;
  /** Shared memory with the partition and the offset that the worker is at, to explain why it was terminated. */
  readonly position: Float64Array;
}

export interface Piece extends FetchedPartition {
  /** If it is absent, all transactions in the batches have ended. */
  readonly lastStableOffset?: number;
}

/** Fetch responses that together have every stored batch of a range. */
export interface Window extends OffsetRange {
  readonly pieces: readonly Piece[];
}

export interface ScanSettings {
  readonly topic: string;
  readonly filter: RecordFilter | null;
  readonly isCommittedOnly: boolean;
  readonly isBackward: boolean;
  /** Rows with these columns, or lines for `tidemark produce`. */
  readonly output: { readonly columns: readonly FieldPath[] } | "lines";
  /** After `matchesMax` matches the worker counts further ones, instead of leaving the rest of the window unread. */
  readonly countsSurplus: boolean;
}

export interface ScanJob extends ScanSettings {
  readonly kind: "scan";
  readonly windows: readonly (Window & { readonly matchesMax: number })[];
}

/** The offsets since the previous step. A step ends with its match, if it has one. */
export interface Step {
  /** The new `to` of the window when reading backward, and otherwise its new `from`. */
  readonly reached: number;
  /** Of the match, or else of the last batch; null if the step had no records. */
  readonly timestampMs: number | null;
  readonly match: RecordRow | Uint8Array | null;
  readonly tally: Tally;
  readonly surplus: number;
  readonly notes: readonly string[];
  readonly filterError: string | null;
}

export interface ScannedWindow {
  readonly steps: readonly Step[];
  /** `paused`: the time slice has ended. `full`: the window has yielded `matchesMax` matches. */
  readonly end: "complete" | "full" | "paused";
}

interface RecordJob {
  readonly topic: string;
  readonly offset: number;
  /** Starts with the batch that holds `offset`. */
  readonly piece: Piece;
}

export interface Jobs {
  /** `scanned` covers the first windows. `left` has the rest if the last of them is `paused`. */
  scan: { job: ScanJob; result: { scanned: ScannedWindow[]; left: ScanJob["windows"] } };
  /** The result is null while a schema is being loaded. */
  describe: { job: RecordJob & { readonly kind: "describe" }; result: RecordDetail | null };
  bytes: { job: RecordJob & { readonly kind: "bytes"; readonly part: "key" | "value" }; result: Uint8Array };
  /** A key or value from its JSON. */
  encode: { job: EncoderOptions & { readonly kind: "encode"; readonly text: string }; result: Uint8Array };
  /** A new batch with only this record. */
  copy: {
    job: RecordJob & { readonly kind: "copy" };
    result: { batch: Uint8Array; key: Uint8Array | null; schemaIds: SchemaIds };
  };
}

export type Job = Jobs[keyof Jobs]["job"];
export type ResultOf<J extends Job> = Jobs[J["kind"]]["result"];
export type Reply = { readonly result: unknown } | { readonly problem: Problem };

export interface JobMessage {
  readonly job: Job;
  /** Identifies the viewer whose schemas of the built-in registry the job uses; null if that registry is off. */
  readonly viewerId: number | null;
}

/**
 * A worker sends this before the job's reply, and the main thread loads the schema. A worker has no Kafka connection,
 * and its low priority could make a request to a healthy external registry time out.
 */
export interface SchemaCall {
  readonly callId: number;
  readonly request: SchemaRequest;
}

export type SchemaReply = { readonly callId: number } & (
  | { readonly schema: RegisteredSchema }
  | { readonly code: ErrorCode; readonly message: string }
);

/** A smaller response may share its memory with other responses of its connection. */
const TRANSFERRED_BYTES_MIN = 128 * 1024;

/** The memory that moves to the other thread with these windows, instead of being copied. The sender loses it. */
export function transferredWith(windows: readonly Window[]): ArrayBuffer[] {
  const buffers = windows.flatMap(({ pieces }) => pieces.map(({ batches }) => batches.buffer as ArrayBuffer));
  return [...new Set(buffers)].filter(({ byteLength }) => byteLength >= TRANSFERRED_BYTES_MIN);
}
