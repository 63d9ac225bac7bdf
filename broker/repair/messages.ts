import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import type { PartitionIndex, TopicId } from "#base/ids.ts";
import { type Check, flag, list, nullable, object, oneOf, optional, text, whole } from "#base/shape.ts";
import type { SuppliedBatches, Supply, SupplyRequest } from "../storage/repair/supply.ts";
import { batchPositions, sizeBytesOf } from "#protocol/records/record-batch.ts";

/*
 * An exchange at REPAIR_PATH carries one request and one response. A message is the size of its header (u32), the size
 * of its batches (u32), the header (JSON with a checksum), and the batches.
 */
export const PREFIX_BYTES = 8;
export const REQUEST_BYTES_MAX = 4096;
/** A response has at least one batch, which may be as large as the largest produce request. */
export const RESPONSE_BYTES_MAX = 160 * 1024 * 1024;
const FORMAT = 1;

export interface RepairFetch extends SupplyRequest {
  readonly clusterId: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

const request = object({
  clusterId: text,
  topicId: text,
  partition: whole(0),
  from: whole(0),
  to: whole(1),
  withTransactions: flag,
  wantsStart: optional(flag),
  wantsStranded: optional(flag),
});
const transaction: Check = (value) => list(whole(-1))(value) && (value as unknown[]).length === 3;
const epochStarts: Check = (value) =>
  list(list(whole(0)))(value) &&
  (value as number[][]).every((entry, at, all) => entry.length === 2 && entry[1]! >= (all[at - 1]?.[1] ?? 0));
const start = object({ offset: whole(0), isInSync: flag, epochs: nullable(epochStarts) });
const missing = object({ kind: oneOf("missing"), to: whole(0), start: optional(start) });
const batches = object({
  kind: oneOf("batches"),
  highWatermark: whole(0),
  supersededEnd: whole(0),
  supersededEpoch: whole(-1),
  uncommitted: nullable(list(transaction)),
});

/** The size of the message that starts with `prefix`. */
export function messageBytesOf(prefix: Uint8Array): number {
  const view = new DataView(prefix.buffer, prefix.byteOffset, PREFIX_BYTES);
  return PREFIX_BYTES + view.getUint32(0) + view.getUint32(4);
}

function encode(value: unknown, body: readonly Uint8Array[]): Uint8Array {
  const header = encodeCheckedFile(FORMAT, value);
  const message = Buffer.concat([new Uint8Array(PREFIX_BYTES), header, ...body]);
  message.writeUInt32BE(header.length, 0);
  message.writeUInt32BE(message.length - PREFIX_BYTES - header.length, 4);
  return message;
}

function decode(message: Uint8Array): { header: unknown; body: Uint8Array } {
  if (message.length < PREFIX_BYTES) return { header: undefined, body: message };
  const end = PREFIX_BYTES + new DataView(message.buffer, message.byteOffset, PREFIX_BYTES).getUint32(0);
  return { header: decodeCheckedFile(FORMAT, message.subarray(PREFIX_BYTES, end)), body: message.subarray(end) };
}

export const encodeRequest = (fetch: RepairFetch): Uint8Array => encode(fetch, []);

/** Null if the message is malformed. */
export function decodeRequest(message: Uint8Array): RepairFetch | null {
  const { header } = decode(message);
  if (!request(header)) return null;
  const fetch = header as RepairFetch;
  return fetch.from < fetch.to ? fetch : null;
}

export const encodeResponse = (supply: Supply): Uint8Array =>
  supply.kind === "missing" ? encode(supply, []) : encode({ ...supply, batches: undefined }, supply.batches);

/** Null if the message is malformed. The batches are complete, but not verified. */
export function decodeResponse(message: Uint8Array): Supply | null {
  const { header, body } = decode(message);
  if (missing(header)) return header as Supply;
  if (!batches(header)) return null;
  const parts = Array.from(batchPositions(body), (at) => body.subarray(at, at + sizeBytesOf(body, at)));
  const isComplete = parts.reduce((sum, { length }) => sum + length, 0) === body.length;
  return isComplete ? { ...(header as SuppliedBatches), batches: parts } : null;
}
