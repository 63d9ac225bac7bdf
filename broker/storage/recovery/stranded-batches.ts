import { type Offset, plusRecords } from "#base/ids.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  hasValidCrc,
  lastOffsetDeltaOf,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { startOf } from "../damage/indexed-place.ts";
import { leavesPage, type Place, readAt, type ReadableFile, zeroingUnreadable } from "../damage/segment-survey.ts";
import type { LogFolder } from "../log-folder.ts";
import { OFFSET_DELTA_MAX } from "../offset-delta.ts";
import { BATCH_BYTES_MAX } from "../read/batch-scan.ts";
import type { Segment } from "../segment.ts";
import { retryingReads } from "./retried-reads.ts";

const BLOCK_BYTES = 1024 * 1024;

/** The CRC does not cover offset and leader epoch, so only a batch that fits its neighbours may return to a log. */
export type StrandedBatch = Uint8Array & { readonly fitsNeighbours?: boolean };

/** Durably stores stranded batches (docs/adr/0053). If it rejects, recovery fails and truncates nothing. */
export type KeepStranded = (batches: AsyncIterable<StrandedBatch>) => Promise<void>;

/** Where a recovered log ends. */
export interface LogEnd {
  readonly segment: Segment;
  readonly position: number;
  /** The offset that belongs at `position`. */
  readonly from: Offset;
  /** The batch at `position` is intact, but claims a new leader epoch that recovery has rejected. */
  readonly hasRejectedEpoch?: boolean;
}

interface Found {
  readonly batch: Uint8Array;
  readonly start: Place;
  readonly end: Place;
}

/**
 * The batches with a valid CRC after the end of a recovered log, in file order.
 * @param durableEnd  no lost write explains a gap that starts below this offset
 */
export async function* strandedBatches(
  { shared }: LogFolder,
  segments: readonly Segment[],
  { end, durableEnd }: { end: LogEnd; durableEnd: number },
): AsyncGenerator<StrandedBatch> {
  for (const segment of segments.slice(segments.indexOf(end.segment))) {
    const file = await shared.disk.open(segment.path);
    if (file === null) continue;
    try {
      const start = segment === end.segment ? { position: end.position, offset: end.from } : startOf(segment);
      const readable = zeroingUnreadable(retryingReads(file));
      const { sizeBytes } = file;
      const found = batchesIn(readable, { position: start.position, from: segment.baseOffset, sizeBytes });
      // Damage may be a misdirected write, whose batches confirm each other within their page.
      const mayBeForeign: ForeignTest = async (before, place) =>
        before.position < place.position &&
        before.offset < durableEnd &&
        !(await leavesPage(readable, place, { sizeBytes }));
      for await (const batch of checkedByNeighbours(found, start, mayBeForeign)) {
        const isRejected = end.hasRejectedEpoch === true && baseOffsetOf(batch, 0) === end.from;
        yield isRejected ? Object.assign(batch, { fitsNeighbours: false }) : batch;
      }
    } finally {
      await file.close();
    }
  }
}

/** Adjacent batches have consecutive offsets, and a gap holds at least one offset. */
const mayFollow = (end: Place, start: Place): boolean =>
  start.position === end.position ? start.offset === end.offset : start.offset > end.offset;

/** Whether the batch at `place` may belong to another partition. @param before  the end of the last batch that fits */
type ForeignTest = (before: Place, place: Place) => Promise<boolean>;

async function* checkedByNeighbours(
  found: AsyncIterator<Found, undefined>,
  from: Place,
  mayBeForeign: ForeignTest,
): AsyncGenerator<StrandedBatch> {
  let before = from;
  for (let one = (await found.next()).value; one !== undefined;) {
    const next = (await found.next()).value;
    const sides: [Place, Place][] = [[before, one.start]];
    if (next !== undefined) sides.push([one.end, next.start]);
    const agreeing = sides.filter(([end, start]) => mayFollow(end, start));
    const hasFittingOffsets =
      agreeing.length === sides.length || agreeing.some(([end, start]) => end.position === start.position);
    const fitsNeighbours = hasFittingOffsets && !(await mayBeForeign(before, one.start));
    if (fitsNeighbours) before = one.end;
    yield Object.assign(one.batch, { fitsNeighbours });
    one = next;
  }
}

function foundAt(position: number, batch: Uint8Array): Found {
  const end = { position: position + batch.length, offset: plusRecords(lastOffsetOf(batch, 0), 1) };
  return { batch, start: { position, offset: baseOffsetOf(batch, 0) }, end };
}

async function* batchesIn(
  readable: ReadableFile,
  start: { position: number; from: Offset; sizeBytes: number },
): AsyncGenerator<Found> {
  for (let { position } = start; position + BATCH_HEADER_BYTES <= start.sizeBytes;) {
    const restBytes = start.sizeBytes - position;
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
      if (isIntact) yield foundAt(position + at, batch);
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
