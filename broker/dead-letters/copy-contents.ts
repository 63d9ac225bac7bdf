import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import { isMalformed } from "#protocol/malformed.ts";
import { decompressInline } from "#protocol/records/compression.ts";
import { withDecompressed } from "#protocol/records/compression-in-threads.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  batchPositions,
  compressionOf,
  isControl,
  lastOffsetOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { recordsIn } from "#protocol/records/record-batch-records.ts";
import type { DeadLetterSource } from "../groups/share/delivery/dead-letter-queue.ts";
import type { Obstacle } from "./destination.ts";
import type { LetterBatch } from "./letter-batch.ts";

const READ_BYTES = 1024 * 1024;
const RECORDS_PER_STEP = 200;

/**
 * Adds the letters for the records of one read of the log, with their contents. A record that has expired, was
 * compacted or is malformed gets a letter without contents. Returns null if at least one letter was added.
 */
export async function copyContents(
  letters: LetterBatch,
  { replica, slices }: { replica: DeadLetterSource["replica"]; slices: TimeSlices },
): Promise<Obstacle | null> {
  const from = letters.next;
  if (from === null) return null;
  const read = await replica.read(from, { maxBytes: READ_BYTES, upTo: "highWatermark" });
  if (read.kind === "refused") {
    const hasExpired = read.errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE && from < read.logStart;
    if (!hasExpired) return { cause: "SourceUnreadable", detail: kafkaErrorName(read.errorCode) };
    letters.addHeadersBelow(read.logStart, "SourceDeleted");
    return null;
  }
  for (const chunk of read.chunks) {
    for (const at of batchPositions(chunk)) {
      if (letters.next === null) return null;
      const end = lastOffsetOf(chunk, at) + 1;
      if (end <= letters.next) continue;
      letters.addHeadersBelow(baseOffsetOf(chunk, at), "SourceDeleted");
      if (!isControl(chunk, at)) await copyBatch(letters, chunk.subarray(at, at + sizeBytesOf(chunk, at)), slices);
      letters.addHeadersBelow(end, "SourceDeleted");
    }
  }
  return letters.count > 0 ? null : { cause: "SourceUnreadable", detail: "the records have not been downloaded yet" };
}

async function copyBatch(letters: LetterBatch, batch: Uint8Array, slices: TimeSlices): Promise<void> {
  const [codec, body] = [compressionOf(batch, 0), batch.subarray(BATCH_HEADER_BYTES)];
  const copy = (records: Uint8Array): void | Promise<void> => slices.run(copyRecords(letters, { batch, records }));
  try {
    const records = decompressInline(codec, body);
    await (records === null ? withDecompressed({ codec, body, slices }, copy) : copy(records));
  } catch (error) {
    // Brokers store compressed batches without decompressing them, so a producer can have stored any bytes.
    if (!isMalformed(error)) throw error;
    addMalformed(letters, batch);
  }
}

const addMalformed = (letters: LetterBatch, batch: Uint8Array): void =>
  letters.addHeadersBelow(lastOffsetOf(batch, 0) + 1, "SourceMalformed");

function* copyRecords(
  letters: LetterBatch,
  { batch, records }: { batch: Uint8Array; records: Uint8Array },
): Generator<void, void> {
  let count = 0;
  for (const record of recordsIn(records, { bytes: batch, at: 0 })) {
    // A malformed offset must not cost the records of later batches their contents.
    if (record.offset > lastOffsetOf(batch, 0)) return addMalformed(letters, batch);
    letters.addHeadersBelow(record.offset, "SourceDeleted");
    if (letters.next === null) return;
    if (record.offset === letters.next) letters.add(record);
    if (++count % RECORDS_PER_STEP === 0) yield;
  }
}
