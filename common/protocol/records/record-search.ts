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
  const codec = compressionOf(batch, 0);
  const body = batch.subarray(BATCH_HEADER_BYTES);
  const inline = codec === compressionCodecs.none ? body : decompressInline(codec, body);
  const search = (records: Uint8Array) => slices.run(searchInSteps(batch, records, wanted));
  return inline === null ? await withDecompressed({ codec, body, slices }, search) : await search(inline);
}

/** Reads only the start of each record: its key, value and headers may be millions of fields. */
function* searchInSteps(
  batch: Uint8Array,
  records: Uint8Array,
  wanted: Wanted,
): Generator<void, FoundRecord | undefined> {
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
    if (offset >= wanted.from && timestamp >= wanted.timestamp) return { offset, timestamp };
    reader.at = end;
    if (index % STEP_RECORDS === 0) yield;
  }
  return undefined;
}
