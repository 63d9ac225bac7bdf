import type { DiskFile } from "#ports/disk.ts";
import { BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { type Gap, readByPage } from "../damage/segment-survey.ts";
import { BATCH_BYTES_MAX } from "../read/batch-scan.ts";
import { retryingReads } from "./retried-reads.ts";

export const SECTOR_BYTES = 512;

/**
 * Whether a gap between intact batches may be a write that never reached the disk. Such a write leaves zeros: a whole
 * batch or sector, or the part of a sector at either end of the gap. Read errors and other bytes are damage.
 */
export async function mayBeLostWrite(file: DiskFile, { start, end }: Gap): Promise<boolean> {
  const sizeBytes = end.position - start.position;
  if (sizeBytes > BATCH_BYTES_MAX) return true;
  const bytes = Buffer.alloc(sizeBytes);
  // One gap can have both an unreadable page and a lost write.
  await readByPage(retryingReads(file), bytes, { position: start.position, fill: 0xff });
  const head = bytes.subarray(0, SECTOR_BYTES - (start.position % SECTOR_BYTES));
  const tail = bytes.subarray(-(end.position % SECTOR_BYTES || SECTOR_BYTES));
  return (
    bytes.includes(Buffer.alloc(BATCH_HEADER_BYTES)) || [head, tail].some((part) => part.every((byte) => byte === 0))
  );
}
