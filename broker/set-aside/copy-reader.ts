import { NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import { type Place, type SurveyHooks, surveySegment } from "../storage/damage/segment-survey.ts";
import { baseOffsetOf, batchPositions, lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { segmentName, segmentsIn } from "./copy-files.ts";

/** A page ends with the batch that reaches this size. */
const PAGE_BYTES = 1024 * 1024;

/** A place in the segment file with the base offset `segment`. */
export interface Cursor extends Place {
  readonly segment: Offset;
}

export interface Page {
  /** Intact batches in ascending order. Damaged batches are omitted. */
  readonly records: Uint8Array;
  /** Null after the last page. */
  readonly next: Cursor | null;
}

/** Ends a survey early. */
class PageFull extends Error {}

const startOf = (segment: Offset | undefined): Cursor | null =>
  segment === undefined ? null : { segment, position: 0, offset: segment };

/** Reads the page at `cursor`, or the first page. Null if the directory has no such place. */
export async function readPage(disk: Disk, directory: string, cursor: Cursor | null): Promise<Page | null> {
  const segments = await segmentsIn(disk, directory);
  const start = cursor ?? startOf(segments[0]);
  if (start === null) return { records: new Uint8Array(), next: null };
  if (!segments.includes(start.segment)) return null;
  const file = await disk.open(`${directory}/${segmentName(start.segment)}`);
  try {
    if (file === null || start.position < 0 || start.position > file.sizeBytes) return null;
    const { records, next } = await readSegment(file, start);
    return { records, next: next ?? startOf(segments.find((segment) => segment > start.segment)) };
  } finally {
    await file?.close();
  }
}

/** Consecutive batches of one page, the first of which starts at `from`. `hint` is the `next` of an earlier call. */
export async function readFrom(
  disk: Disk,
  directory: string,
  { from, hint }: { from: Offset; hint: Cursor | null },
): Promise<{ batches: Uint8Array[]; next: Cursor | null }> {
  const segment = (await segmentsIn(disk, directory)).findLast((start) => start <= from);
  let next = hint !== null && hint.segment === segment && hint.offset <= from ? hint : startOf(segment);
  const batches: Uint8Array[] = [];
  for (let end = from; next !== null && next.offset <= from;) {
    const page = await readPage(disk, directory, next);
    if (page === null) break;
    for (const at of batchPositions(page.records)) {
      if (baseOffsetOf(page.records, at) !== end) continue;
      batches.push(page.records.subarray(at, at + sizeBytesOf(page.records, at)));
      end = plusRecords(lastOffsetOf(page.records, at), 1);
    }
    next = page.next;
  }
  return { batches, next };
}

async function readSegment(file: DiskFile, start: Cursor): Promise<Page> {
  const batches: Uint8Array[] = [];
  let totalBytes = 0;
  let next: Cursor | null = null;
  const hooks: SurveyHooks = {
    onBatch: (bytes, at, { position, sizeBytes }) => {
      if (next !== null) return;
      batches.push(Buffer.from(bytes.subarray(at, at + sizeBytes)));
      totalBytes += sizeBytes;
      if (totalBytes < PAGE_BYTES) return;
      next = {
        segment: start.segment,
        position: position + sizeBytes,
        offset: plusRecords(lastOffsetOf(bytes, at), 1),
      };
    },
    onBlock: async () => {
      if (next !== null) throw new PageFull();
    },
  };
  try {
    const expected = { sizeBytes: file.sizeBytes, endOffset: null, epochAt: () => NO_EPOCH };
    await surveySegment(file, { start, expected }, hooks);
  } catch (error) {
    if (!(error instanceof PageFull)) throw error;
  }
  return { records: Buffer.concat(batches), next };
}
