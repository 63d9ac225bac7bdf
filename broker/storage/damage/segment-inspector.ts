import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { higherOffset, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { describeRanges, type OffsetRange } from "#base/offset-ranges.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  hasValidCrc,
  lastOffsetOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { BATCH_BYTES_MAX } from "../read/batch-scan.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import type { OffsetEntry } from "../indexes/offset-index.ts";
import { missing } from "../files/open-files.ts";
import type { Segment } from "../segment.ts";
import { startOf } from "./indexed-place.ts";
import type { LogDamage } from "./log-damage.ts";
import {
  type Expected,
  type Gap,
  nextGap,
  type Place,
  type ReadableFile,
  zeroingUnreadable,
} from "./segment-survey.ts";

/** What is needed to compare the files of a log with what they must hold. */
export interface InspectedLog {
  readonly folder: LogFolder;
  readonly segments: readonly Segment[];
  readonly epochs: LeaderEpochCache;
  readonly damage: LogDamage;
  readonly ends: { readonly writtenEnd: Offset };
  readonly isClosed: boolean;
  readonly failure: unknown;
  later(work: () => Promise<void>): void;
  fail(error: unknown): void;
}

/** The intact batch that holds an offset, or the gap in which the offset lies. */
export type Location = { readonly batch: Place; readonly sizeBytes: number } | { readonly gap: Gap };

/** Thrown by a hook to end a survey. */
const FOUND = new Error("the batch was found");

export const rangeOf = ({ start, end }: Gap): OffsetRange => ({ from: start.offset, to: end.offset });

export const damagedError = ({ folder }: Pick<InspectedLog, "folder">, range: OffsetRange): TidemarkError =>
  new TidemarkError("LOG_CORRUPT", `offsets ${describeRanges([range])} of ${folder.path} are damaged and await repair`);

export const isDamageError = (error: unknown): error is TidemarkError =>
  isTidemarkError(error) && error.code === "LOG_CORRUPT";

/** What the file must hold now. Records that are not written yet are excluded. */
export const expectedOf = (log: InspectedLog, segment: Segment): Expected & { endOffset: Offset } => ({
  sizeBytes: segment.writtenBytes,
  endOffset: higherOffset(segment.baseOffset, lowerOffset(segment.endOffset, log.ends.writtenEnd)),
  epochAt: (offset) => log.epochs.epochAt(offset),
});

/**
 * A segment's file for a survey. A vanished file reads as empty. `isUncached`: reads do not
 * evict the newest records from the page cache.
 */
export function fileOf(log: InspectedLog, segment: Segment, { isUncached = false } = {}): ReadableFile {
  const read = async (target: Uint8Array, position: number): Promise<number> => {
    if (!segment.isOnDisk) return 0;
    const length = await log.folder.shared.files.use(
      segment.path,
      { create: false },
      (file) => (isUncached ? file.readUncached?.(target, position) : undefined) ?? file.read(target, position),
    );
    if (length !== missing) return length;
    await onVanished(log, segment);
    return 0;
  };
  return { read };
}

/** Throws LOG_CORRUPT unless this file alone has vanished. */
async function onVanished(log: InspectedLog, segment: Segment): Promise<void> {
  const { folder } = log;
  const names = await folder.list();
  if (log.isClosed || !log.segments.includes(segment)) {
    throw new TidemarkError("LOG_CORRUPT", `${segment.path} was removed while it was read`);
  }
  if (names.length === 0) {
    const error = new TidemarkError("LOG_CORRUPT", `the directory ${folder.path} no longer exists`);
    log.fail(error);
    throw error;
  }
  // As an empty file the segment can be synced, truncated and repaired like any other that is too short.
  log.later(async () => {
    if (log.isClosed || !log.segments.includes(segment)) return;
    await folder.shared.files.use(segment.path, { create: true }, async () => undefined);
    folder.entriesChanged();
  });
}

/** Adds a gap to the damaged ranges, and remembers where reads can resume. */
export function recordGap(log: InspectedLog, segment: Segment, found: { gap: Gap; foundBy: string }): void {
  const { gap, foundBy } = found;
  const isCurrent = !log.isClosed && log.failure === null && log.segments.includes(segment);
  if (gap.start.offset === gap.end.offset || !isCurrent) return;
  // Other parts of the segment may be damaged too, so no read may skip the CRC.
  segment.verifiedAtWrite = null;
  segment.verifiedAtRead = null;
  const others = segment.resumes.filter(({ offset }) => offset <= gap.start.offset || offset > gap.end.offset);
  segment.resumes = [...others, gap.end].sort((one, other) => one.offset - other.offset);
  log.damage.add(rangeOf(gap), { foundBy });
}

/** The start of the segment, or the end of the last located gap at or below `target`. */
export const resumeBefore = (segment: Segment, target: Offset): Place =>
  segment.resumes.findLast(({ offset }) => offset <= target) ?? startOf(segment);

/**
 * Verifies the batches from the nearest intact one up to `target`, which must be written, and records the gaps on the
 * way. The files must not be swapped meanwhile.
 */
export async function locate(
  log: InspectedLog,
  segment: Segment,
  { target, foundBy }: { target: Offset; foundBy: string },
): Promise<Location> {
  const file = fileOf(log, segment);
  const expected = expectedOf(log, segment);
  const { start, rejected } = await intactPlaceBefore(file, segment, target);
  const seen: { location: Location | null } = { location: null };
  const onBatch = (bytes: Uint8Array, at: number, { position, sizeBytes }: { position: number; sizeBytes: number }) => {
    if (seen.location !== null || lastOffsetOf(bytes, at) < target) return;
    seen.location = { batch: { position, offset: baseOffsetOf(bytes, at) }, sizeBytes };
  };
  const onBlock = async (): Promise<void> => {
    if (seen.location !== null) throw FOUND;
  };
  let hasGap = false;
  for (let place = start; seen.location === null;) {
    const gap = await nextGap(file, { start: place, expected }, { onBatch, onBlock }).catch((error: unknown) => {
      if (error !== FOUND) throw error;
      return null;
    });
    if (gap === null) break;
    hasGap = true;
    recordGap(log, segment, { gap, foundBy });
    if (gap.end.offset > target) return { gap };
    place = gap.end;
  }
  if (rejected > 0 && !hasGap) segment.offsetIndex.file.isDamaged = true;
  if (seen.location === null) throw new TidemarkError("LOG_CORRUPT", `${segment.path} lacks offset ${target}`);
  return seen.location;
}

/** `rejected` counts the index entries that their batches did not confirm: one of the two is damaged. */
async function intactPlaceBefore(
  file: ReadableFile,
  segment: Segment,
  target: Offset,
): Promise<{ start: Place; rejected: number }> {
  const resume = resumeBefore(segment, target);
  // The steps double, so that a long gap costs few reads.
  for (let rejected = 0, below = target; ; rejected++) {
    const entry = below < resume.offset ? null : await segment.offsetIndex.lookup(below);
    if (entry === null || entry.position <= resume.position) return { start: resume, rejected };
    const start = await confirmedPlace(zeroingUnreadable(file), { entry, sizeBytes: segment.writtenBytes });
    if (start !== null) return { start, rejected };
    below = plusRecords(lowerOffset(entry.offset, below), -(2 ** rejected));
  }
}

/** Null unless the batch at the entry's position has a valid CRC and the entry's offset. */
async function confirmedPlace(
  file: ReadableFile,
  { entry: { position, offset }, sizeBytes }: { entry: OffsetEntry; sizeBytes: number },
): Promise<Place | null> {
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  if ((await file.read(header, position)) < header.length || lastOffsetOf(header, 0) !== offset) return null;
  const batchBytes = sizeBytesOf(header, 0);
  if (batchBytes < BATCH_HEADER_BYTES || batchBytes > Math.min(BATCH_BYTES_MAX, sizeBytes - position)) return null;
  const batch = new Uint8Array(batchBytes);
  const isIntact = (await file.read(batch, position)) === batchBytes && hasValidCrc(batch, 0);
  return isIntact ? { position, offset: baseOffsetOf(header, 0) } : null;
}
