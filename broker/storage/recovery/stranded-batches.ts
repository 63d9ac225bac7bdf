import type { Offset } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  hasValidCrc,
  lastOffsetDeltaOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  sizeBytesOf,
} from "../../wire/records/record-batch.ts";
import { readAt, zeroingUnreadable } from "../damage/segment-survey.ts";
import type { LogFolder } from "../log-folder.ts";
import { OFFSET_DELTA_MAX } from "../offset-delta.ts";
import { BATCH_BYTES_MAX } from "../read/batch-scan.ts";
import type { Segment } from "../segment.ts";
import { retryingReads } from "./retried-reads.ts";

const BLOCK_BYTES = 1024 * 1024;

/** Durably stores stranded batches (docs/adr/0053). If it rejects, recovery fails and truncates nothing. */
export type KeepStranded = (batches: AsyncIterable<Uint8Array>) => Promise<void>;

/** Where a recovered log ends. */
export interface LogEnd {
  readonly segment: Segment;
  readonly position: number;
}

/**
 * The batches with a valid CRC after the end of a recovered log, in file order. Unlike a survey, this needs no
 * neighbour to confirm a batch, because the batches do not return to the log.
 */
export async function* strandedBatches(
  { shared }: LogFolder,
  segments: readonly Segment[],
  end: LogEnd,
): AsyncGenerator<Uint8Array> {
  for (const segment of segments.slice(segments.indexOf(end.segment))) {
    const file = await shared.disk.open(segment.path);
    if (file === null) continue;
    try {
      yield* batchesIn(file, { position: segment === end.segment ? end.position : 0, from: segment.baseOffset });
    } finally {
      await file.close();
    }
  }
}

async function* batchesIn(file: DiskFile, start: { position: number; from: Offset }): AsyncGenerator<Uint8Array> {
  const readable = zeroingUnreadable(retryingReads(file));
  for (let { position } = start; position + BATCH_HEADER_BYTES <= file.sizeBytes; ) {
    const restBytes = file.sizeBytes - position;
    const block = await readAt(readable, position, Math.min(BLOCK_BYTES, restBytes));
    if (block.length < BATCH_HEADER_BYTES) return;
    let at = 0;
    while (at + BATCH_HEADER_BYTES <= block.length) {
      // A lost sector can zero a base offset, which the CRC does not cover.
      const sizeBytes = plausibleBytes(block, at, position + at === 0 ? start.from : start.from + 1);
      if (sizeBytes === 0 || at + sizeBytes > restBytes) {
        at++;
        continue;
      }
      const isInBlock = at + sizeBytes <= block.length;
      const batch = isInBlock ? block.subarray(at, at + sizeBytes) : await readAt(readable, position + at, sizeBytes);
      const isIntact = batch.length === sizeBytes && hasValidCrc(batch, 0);
      if (isIntact) yield batch;
      at += isIntact ? sizeBytes : 1;
    }
    position += at;
  }
}

/** The size in the batch header at `at`; 0 if a segment with offsets from `from` on cannot have that header. */
function plausibleBytes(bytes: Uint8Array, at: number, from: number): number {
  if (magicOf(bytes, at) !== MAGIC_V2 || lastOffsetDeltaOf(bytes, at) < 0 || leaderEpochOf(bytes, at) < 0) return 0;
  const [delta, sizeBytes] = [baseOffsetOf(bytes, at) - from, sizeBytesOf(bytes, at)];
  const isInSegment = delta >= 0 && delta <= OFFSET_DELTA_MAX;
  return isInSegment && sizeBytes >= BATCH_HEADER_BYTES && sizeBytes <= BATCH_BYTES_MAX ? sizeBytes : 0;
}
