import { assert } from "#base/assert.ts";
import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { Disk, DiskFile } from "#ports/disk.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import { rewriteBytes } from "../storage/recovery/tail-rewrite.ts";
import { baseOffsetOf, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { type CopyName, directoryOf, temporaryOf } from "./copy-name.ts";

/** A copy leaves this much space to the other partitions, or 1 % of a smaller disk. */
const RESERVE_BYTES = 64 * 1024 * 1024;
const SEGMENT = /^\d{20}\.log$/;

export const segmentName = (baseOffset: number): string => `${String(baseOffset).padStart(20, "0")}.log`;

/** The base offsets of a directory's segment files, in ascending order. */
export async function segmentsIn(disk: Disk, directory: string): Promise<Offset[]> {
  const names = await disk.list(directory);
  return names.filter((name) => SEGMENT.test(name)).map((name) => Number.parseInt(name, 10) as Offset);
}

/** Skips the segments before the one that holds offset `from`. */
export async function forEachSegment(
  disk: Disk,
  directory: string,
  use: (file: DiskFile) => unknown,
  from: Offset = FIRST_OFFSET,
): Promise<void> {
  const bases = await segmentsIn(disk, directory);
  for (const baseOffset of bases.filter((_, index) => (bases[index + 1] ?? Infinity) > from)) {
    const file = await disk.open(`${directory}/${segmentName(baseOffset)}`);
    try {
      if (file !== null) await use(file);
    } finally {
      await file?.close();
    }
  }
}

/** Makes a closed log durable. An earlier fsync may have failed, so the unsynced segments are written again. */
export async function syncSegments(disk: Disk, directory: string, syncedEnd: Offset): Promise<void> {
  const rewrite = async (file: DiskFile): Promise<void> => {
    try {
      await rewriteBytes(file, { from: 0, to: file.sizeBytes });
    } finally {
      await file.sync();
    }
  };
  await forEachSegment(disk, directory, rewrite, syncedEnd);
}

/** A crash leaves no part of the copy. An administrator may have deleted the directory. */
export async function deleteCopy(disk: Disk, copy: CopyName): Promise<void> {
  if ((await disk.list("")).includes(directoryOf(copy))) await disk.rename(directoryOf(copy), temporaryOf(copy));
  await disk.syncFolder("");
  await disk.remove(temporaryOf(copy));
}

interface CopyRequest {
  readonly directory: string;
  readonly from: Offset;
  /** The copy stops early once this returns false. */
  isWanted(): boolean;
}

/**
 * Copies the intact batches from `from` to the log end into a new directory, and syncs them. A new file starts after
 * each damaged range. Resolves to the number of offsets that could not be read.
 * @throws TidemarkError for a disk error
 */
export async function copyLogEnd(disk: Disk, log: PartitionLog, request: CopyRequest): Promise<number> {
  const { directory } = request;
  const to = log.logEnd;
  await log.repair.core.whenWritten(to);
  await disk.makeFolder(directory);
  let file: DiskFile | null = null;
  let unreadableOffsets = 0;
  try {
    for (let { from } = request; from < to && request.isWanted();) {
      await requireSpace(disk, estimatedBytes(log, from));
      const found = await log.repair.supply({ from, to, withTransactions: false }, to);
      if (found.kind === "missing") {
        assert(found.to > from, "a damaged range has at least one offset");
        unreadableOffsets += lowerOffset(found.to, to) - from;
        from = found.to;
        await file?.sync();
        await file?.close();
        file = null;
        continue;
      }
      file ??= await disk.open(`${directory}/${segmentName(baseOffsetOf(found.batches[0]!, 0))}`, { create: true });
      assert(file !== null, "a created file exists");
      await file.write([Buffer.concat(found.batches)], file.sizeBytes);
      from = plusRecords(lastOffsetOf(found.batches.at(-1)!, 0), 1);
    }
    if (request.isWanted()) await file?.sync();
  } finally {
    await file?.close();
  }
  await disk.syncFolder(directory);
  return unreadableOffsets;
}

function estimatedBytes({ segments }: PartitionLog, from: Offset): number {
  let totalBytes = 0;
  for (const { baseOffset, endOffset, sizeBytes } of segments) {
    if (endOffset > from) totalBytes += sizeBytes * Math.min(1, (endOffset - from) / (endOffset - baseOffset));
  }
  return totalBytes;
}

/** @throws TidemarkError DISK_FULL */
export async function requireSpace(disk: Disk, copyBytes: number): Promise<void> {
  const space = await disk.space?.();
  if (space === undefined) return;
  const neededBytes = Math.ceil(copyBytes + Math.min(RESERVE_BYTES, space.sizeBytes / 100));
  if (space.freeBytes >= neededBytes) return;
  throw new TidemarkError("DISK_FULL", `${neededBytes} bytes are needed, and ${space.freeBytes} are free`);
}
