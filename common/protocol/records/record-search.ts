import type { Offset, TimestampMs } from "../../base/ids.ts";
import type { TimeSlices } from "../../base/time-slices.ts";
import { decompressInline } from "./compression.ts";
import { withDecompressed } from "./compression-in-threads.ts";
import { MalformedError } from "../malformed.ts";
import { Reader } from "../reader.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  baseTimestampOf,
  compressionCodecs,
  compressionOf,
  hasLogAppendTime,
  maxTimestampOf,
  recordsCountOf,
} from "./record-batch.ts";

const STEP_RECORDS = 4096;

interface Wanted {
  readonly timestamp: TimestampMs;
  readonly from: Offset;
}

/** Returns true to end the walk. */
type Visitor = (offset: Offset, timestamp: TimestampMs) => boolean;

interface FoundRecord {
  readonly offset: Offset;
  readonly timestamp: TimestampMs;
}

/**
 * The first record of the batch at or above `from` whose timestamp is at least `timestamp`: ListOffsets returns the
 * offset of the exact record, not that of its batch. A large batch does not block the event loop.
 * Rejects with MalformedError.
 */
export async function findByTimestamp(
  batch: Uint8Array,
  wanted: Wanted,
  slices: Pick<TimeSlices, "run">,
): Promise<FoundRecord | undefined> {
  let found: FoundRecord | undefined;
  await walkTimestamps(batch, slices, (offset, timestamp) => {
    if (offset >= wanted.from && timestamp >= wanted.timestamp) found = { offset, timestamp };
    return found !== undefined;
  });
  return found;
}

/**
 * The first record with the greatest timestamp among the batch's records in [from, to). Records without a timestamp do
 * not count. Rejects with MalformedError.
 */
export async function findMaxTimestamp(
  batch: Uint8Array,
  { from, to }: { readonly from: Offset; readonly to: Offset },
  slices: Pick<TimeSlices, "run">,
): Promise<FoundRecord | undefined> {
  let found: FoundRecord | undefined;
  await walkTimestamps(batch, slices, (offset, timestamp) => {
    if (offset >= from && offset < to && timestamp > (found?.timestamp ?? -1)) found = { offset, timestamp };
    return false;
  });
  return found;
}

async function walkTimestamps(batch: Uint8Array, slices: Pick<TimeSlices, "run">, visit: Visitor): Promise<void> {
  const codec = compressionOf(batch, 0);
  const body = batch.subarray(BATCH_HEADER_BYTES);
  const inline = codec === compressionCodecs.none ? body : decompressInline(codec, body);
  const walk = (records: Uint8Array) => slices.run(walkInSteps(batch, records, visit));
  await (inline === null ? withDecompressed({ codec, body, slices }, walk) : walk(inline));
}

/** Reads only the start of each record: its key, value and headers may be millions of fields. */
function* walkInSteps(batch: Uint8Array, records: Uint8Array, visit: Visitor): Generator<void, void> {
  const reader = new Reader(records);
  const count = recordsCountOf(batch, 0);
  const baseOffset = baseOffsetOf(batch, 0);
  const baseTimestamp = baseTimestampOf(batch, 0);
  const appendTime = hasLogAppendTime(batch, 0) ? maxTimestampOf(batch, 0) : null;
  for (let index = 1; index <= count; index++) {
    const length = reader.varint();
    const end = reader.at + length;
    reader.int8();
    const timestampDelta = reader.varlong();
    const offset = (baseOffset + reader.varint()) as Offset;
    if (end < reader.at || end > reader.end) throw new MalformedError(`invalid record length ${length}`);
    const timestamp = appendTime ?? ((baseTimestamp + timestampDelta) as TimestampMs);
    if (visit(offset, timestamp)) return;
    reader.at = end;
    if (index % STEP_RECORDS === 0) yield;
  }
}
