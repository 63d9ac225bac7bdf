import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import type { Disk } from "#ports/disk.ts";
import { overwriteFile } from "../files/overwrite.ts";
import { areAbortedPlausible } from "./aborted-index.ts";
import { INDEX_CHECKSUMS_NAME, TEMPORARY_SUFFIX } from "../files/file-names.ts";
import { type Checksum, crcOfEntries } from "./index-file.ts";
import { readTimeEntry, TIME_ENTRY_BYTES, type TimeEntry } from "./time-index.ts";
import type { IndexContents } from "./index-builder.ts";

const FORMAT = 1;
/** One block. A larger file tears more easily, and its loss causes more rebuilds. */
const IN_PLACE_BYTES_MAX = 4096;

export const EMPTY_CHECKSUM: Checksum = [0, 0];

/**
 * The indexes of one segment when it ended at `endOffset`. `lastEpoch` and `sizeBytes` identify the records that they
 * were derived from: truncation changes the epoch, and compaction changes the size.
 */
export interface SegmentChecksums {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly lastEpoch: LeaderEpoch;
  readonly sizeBytes: number;
  /** Null if `.index` and `.timeindex` were not verified. */
  readonly indexes: { readonly offsets: Checksum; readonly times: Checksum; readonly maxTimestamp: TimeEntry } | null;
  /** Null if `.txnindex` was not verified. A segment without that file has the empty checksum. */
  readonly aborted: Checksum | null;
}

export const beginsWith = (content: Uint8Array, [sizeBytes, crc]: Checksum): boolean =>
  content.length >= sizeBytes && crcOfEntries(content.subarray(0, sizeBytes)) === crc;

/** Whether the entries for offsets below `stored.endOffset` are the stored ones. */
export function matchesIndexes(stored: SegmentChecksums, { offsets, times }: IndexContents): boolean {
  const { indexes } = stored;
  if (indexes === null || !beginsWith(offsets, indexes.offsets) || !beginsWith(times, indexes.times)) return false;
  for (let at = indexes.times[0]; at < times.length; at += TIME_ENTRY_BYTES) {
    const { offset, timestampMs } = readTimeEntry(times, at, stored);
    // The greatest timestamp of that time may have got its entry later.
    const isGreatest = offset === indexes.maxTimestamp.offset && timestampMs === indexes.maxTimestamp.timestampMs;
    if (offset < stored.endOffset && !isGreatest) return false;
  }
  return true;
}

/** Whether the entries for markers below `stored.endOffset` are the stored ones. */
export const matchesAborted = ({ aborted, endOffset }: SegmentChecksums, content: Uint8Array): boolean =>
  aborted !== null && beginsWith(content, aborted) && areAbortedPlausible(content.subarray(aborted[0]), endOffset);

/** Empty if the file is missing, damaged or unreadable: the indexes are then checked against the log. */
export async function loadIndexChecksums(
  disk: Pick<Disk, "readFile">,
  folder: string,
): Promise<readonly SegmentChecksums[]> {
  try {
    const content = await disk.readFile(`${folder}/${INDEX_CHECKSUMS_NAME}`);
    return (content === null ? undefined : (decodeCheckedFile(FORMAT, content) as SegmentChecksums[])) ?? [];
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return [];
  }
}

/** Not synced, and a failure is ignored: a lost, torn or outdated file only causes indexes to be rebuilt. */
export async function storeIndexChecksums(
  disk: Disk,
  folder: string,
  checksums: readonly SegmentChecksums[],
): Promise<void> {
  const path = `${folder}/${INDEX_CHECKSUMS_NAME}`;
  const content = encodeCheckedFile(FORMAT, checksums);
  // A new file would cost an inode and free the old file's block, for every log at a shutdown.
  if (content.length <= IN_PLACE_BYTES_MAX && (await succeeds(overwriteFile(disk, path, content)))) return;
  const temporary = path + TEMPORARY_SUFFIX;
  if (await succeeds(overwriteFile(disk, temporary, content))) await succeeds(disk.rename(temporary, path));
}

async function succeeds(work: Promise<void>): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return false;
  }
}
