import { NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { confirmedPlace, placeBefore, startOf } from "../damage/indexed-place.ts";
import { endOfIntact, type Gap, surveySegment, zeroingUnreadable } from "../damage/segment-survey.ts";
import { logName } from "../files/file-names.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import { OFFSET_ENTRY_BYTES, type OffsetEntry, readUint32 } from "../indexes/offset-index.ts";
import { missing } from "../files/open-files.ts";
import { keepAside } from "../repair/quarantine.ts";
import type { Segment } from "../segment.ts";

/**
 * Verifies the batches after a segment's last index entry, and that the file ends with `endOffset`. This finds short,
 * long and stale files, and a missing successor, with one small read.
 */
export async function gapsAtEnd(
  { shared }: LogFolder,
  segment: Segment,
  { endOffset, epochs }: { endOffset: Offset; epochs: LeaderEpochCache },
): Promise<Gap[]> {
  const first = startOf(segment);
  if (segment.isEmpty) return endOffset > first.offset ? [{ start: first, end: { ...first, offset: endOffset } }] : [];
  const entry = await orUnreadable(lastEntry({ shared }, segment), null);
  const expected = { sizeBytes: segment.sizeBytes, endOffset, epochAt: (at: Offset) => epochs.epochAt(at) };
  return await shared.files.useExisting(segment.path, async (file) => {
    const indexed = entry === null || entry.offset >= endOffset ? null : await confirmedPlace(file, entry);
    return await surveySegment(file, { start: indexed ?? first, expected });
  });
}

/** Whether the file ends with the batch below `endOffset`. It does not verify leader epochs. */
export async function endsAt({ shared }: LogFolder, segment: Segment, endOffset: Offset): Promise<boolean> {
  if (segment.isEmpty || segment.baseOffset >= endOffset) return segment.isEmpty && segment.baseOffset === endOffset;
  const start = await placeBefore(shared, segment, endOffset);
  const expected = { sizeBytes: segment.sizeBytes, endOffset, epochAt: () => NO_EPOCH };
  const end = await shared.files.useExisting(segment.path, (file) =>
    endOfIntact(zeroingUnreadable(file), { start, expected }),
  );
  return end.position === segment.sizeBytes && end.offset === endOffset;
}

/** Reads the file directly: the index itself is loaded and verified at its first use. */
async function lastEntry({ shared }: Pick<LogFolder, "shared">, segment: Segment): Promise<OffsetEntry | null> {
  const entry = await shared.files.use(segment.offsetIndex.file.path, { create: false }, async (file) => {
    const count = Math.floor(file.sizeBytes / OFFSET_ENTRY_BYTES);
    if (count === 0) return null;
    const bytes = new Uint8Array(OFFSET_ENTRY_BYTES);
    await file.read(bytes, (count - 1) * OFFSET_ENTRY_BYTES);
    return { offset: plusRecords(segment.baseOffset, readUint32(bytes, 0)), position: readUint32(bytes, 4) };
  });
  return entry === missing ? null : entry;
}

/** Durably truncates a segment's file at `position`, and quarantines the removed bytes. Resolves to their number. */
export async function truncateFile(folder: LogFolder, segment: Segment, position: number): Promise<number> {
  await keepAside(folder, { name: logName(segment.baseOffset), from: position });
  const cutBytes = await folder.shared.files.useExisting(segment.path, async (file) => {
    const { sizeBytes } = file;
    await file.truncate(position);
    await file.sync();
    return sizeBytes - position;
  });
  segment.found(position);
  return cutBytes;
}
