import type { Offset } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { placeBefore } from "../damage/indexed-place.ts";
import { PAGE_BYTES } from "../damage/segment-survey.ts";
import type { LogFolder } from "../log-folder.ts";
import type { Segment } from "../segment.ts";
import { retryingReads } from "./retried-reads.ts";

const BLOCK_BYTES = 1024 * 1024;

/**
 * Writes the bytes from offset `from` on again, and syncs them. After a failed write-back Linux marks the pages clean,
 * so they can be read, and fsync succeeds, although the disk does not have them. This comes before the scan: a page
 * that is evicted in between is then read back as it was written.
 */
export async function rewriteTail(folder: LogFolder, segments: readonly Segment[], from: Offset): Promise<void> {
  for (const [index, segment] of segments.entries()) {
    // An empty file is synced too: the fsync that failed may have been that of its truncation.
    if (!segment.isOnDisk || (segments[index + 1]?.baseOffset ?? Infinity) <= from) continue;
    const { position } = await placeBefore(folder.shared, segment, from);
    await folder.shared.files.useExisting(segment.path, async (file) => {
      await rewriteBytes(file, { from: position, to: file.sizeBytes });
      await file.sync();
    });
  }
}

/** Makes the pages with these bytes dirty, so that the next fsync writes them. */
export function rewriteBytes(file: DiskFile, { from, to }: { from: number; to: number }): Promise<void> {
  return rewrite(file, { from: from - (from % PAGE_BYTES), to }, BLOCK_BYTES);
}

/** A page that cannot be read is not in the page cache, and stays as it is. */
async function rewrite(file: DiskFile, { from, to }: { from: number; to: number }, blockBytes: number): Promise<void> {
  const buffer = new Uint8Array(Math.max(0, Math.min(blockBytes, to - from)));
  for (let position = from; position < to; position += blockBytes) {
    const block = buffer.subarray(0, to - position);
    const length = await orUnreadable(retryingReads(file).read(block, position), null);
    if (length !== null) await file.write([block.subarray(0, length)], position);
    else if (blockBytes > PAGE_BYTES) await rewrite(file, { from: position, to: position + block.length }, PAGE_BYTES);
  }
}
