import { type LeaderEpoch, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import {
  ATTRIBUTES_AT,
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
import { BATCH_BYTES_MAX, type BatchVisitor, ScanBlock } from "../read/batch-scan.ts";

const BLOCK_BYTES = 1024 * 1024;
/** A disk fails reads page by page. */
export const PAGE_BYTES = 4096;
const MAGIC_AT = 16;

export type ReadableFile = Pick<DiskFile, "read">;

/** The batch with this base offset belongs at this position of a segment file. */
export interface Place {
  readonly position: number;
  readonly offset: Offset;
}

/** The bytes between two places do not contain the offsets between them. Either distance may be 0. */
export interface Gap {
  readonly start: Place;
  readonly end: Place;
}

/** What a segment file must contain. */
export interface Expected {
  readonly sizeBytes: number;
  /** Null if the end is not known, as for the last segment after a crash. */
  readonly endOffset: Offset | null;
  /** The leader epoch of the record at an offset; −1 if it is not known. */
  epochAt(offset: Offset): LeaderEpoch;
}

export interface SurveyHooks {
  /** Sees every intact batch, in order. The bytes are reused afterwards. */
  onBatch?: ((...batch: Parameters<BatchVisitor>) => void) | undefined;
  /** Awaited after each block that was read, to throttle the survey. It may throw to abort the survey. */
  onBlock?: ((sizeBytes: number) => Promise<void>) | undefined;
}

/**
 * Verifies every batch from `start` to the end of the file: CRC, and the base offset and leader epoch that the CRC
 * does not cover. Returns the gaps in order. If the end offset is not known, a last gap has no offsets.
 */
export async function surveySegment(
  file: ReadableFile,
  { start, expected }: { start: Place; expected: Expected },
  hooks: SurveyHooks = {},
): Promise<Gap[]> {
  const gaps: Gap[] = [];
  for (let place = start; ;) {
    const gap = await nextGap(file, { start: place, expected }, hooks);
    if (gap === null) return gaps;
    gaps.push(gap);
    place = gap.end;
  }
}

/** As `surveySegment`, but stops at the first gap. Null if there is none. */
export async function nextGap(
  file: ReadableFile,
  { start, expected }: { start: Place; expected: Expected },
  hooks: SurveyHooks = {},
): Promise<Gap | null> {
  const readable = zeroingUnreadable(file);
  const bad = await endOfIntact(readable, { start, expected }, hooks);
  const end = { position: Math.max(expected.sizeBytes, bad.position), offset: expected.endOffset ?? bad.offset };
  if (bad.position === end.position && bad.offset === end.offset) return null;
  return { start: bad, end: (await nextIntact(readable, { bad, expected }, hooks)) ?? end };
}

/** Where the intact batches from `start` on end. */
export async function endOfIntact(
  file: ReadableFile,
  { start, expected }: { start: Place; expected: Expected },
  hooks: SurveyHooks = {},
): Promise<Place> {
  const block = new ScanBlock(BLOCK_BYTES);
  let { position, offset } = start;
  const visit: BatchVisitor = (bytes, at, place) => {
    if (baseOffsetOf(bytes, at) !== offset || !fits(bytes, at, expected) || !hasValidCrc(bytes, at)) return false;
    offset = plusRecords(lastOffsetOf(bytes, at), 1);
    hooks.onBatch?.(bytes, at, place);
    return true;
  };
  while (position < expected.sizeBytes) {
    const step = await block.scan(file, { from: position, to: expected.sizeBytes }, visit);
    position = step.position;
    await hooks.onBlock?.(step.readBytes);
    if (step.kind !== "more") break;
  }
  return { position, offset };
}

/** Whether the offsets and the leader epoch in a batch header are possible in this segment. */
function fits(bytes: Uint8Array, at: number, expected: Expected): boolean {
  const lastOffset = lastOffsetOf(bytes, at);
  if (lastOffsetDeltaOf(bytes, at) < 0 || lastOffset >= (expected.endOffset ?? Number.MAX_SAFE_INTEGER)) return false;
  const epoch = expected.epochAt(baseOffsetOf(bytes, at));
  return epoch < 0 || epoch === leaderEpochOf(bytes, at);
}

/** The first intact batch after a damaged one; null if there is none. */
async function nextIntact(
  file: ReadableFile,
  search: { bad: Place; expected: Expected },
  hooks: SurveyHooks,
): Promise<Place | null> {
  // A record may contain a valid batch as its value, so the length fields have priority over a search.
  const declared = await declaredResumption(file, search, hooks);
  if (declared !== null) return declared;
  for await (const position of plausiblePositions(file, search, hooks)) {
    const found = await resumesAt(file, position, search);
    if (found !== null && (await leavesPage(file, found, search.expected))) return found;
  }
  return null;
}

/** The intact batch to which the headers of consecutive damaged batches lead; null if they lead to none. */
async function declaredResumption(
  file: ReadableFile,
  search: { bad: Place; expected: Expected },
  hooks: SurveyHooks,
): Promise<Place | null> {
  const fileBytes = search.expected.sizeBytes;
  let place = search.bad;
  let header = await readAt(file, place.position, BATCH_HEADER_BYTES);
  while (header.length === BATCH_HEADER_BYTES && sizeBytesOf(header, 0) >= BATCH_HEADER_BYTES) {
    const offset = (place.offset + lastOffsetDeltaOf(header, 0) + 1) as Offset;
    place = { position: place.position + sizeBytesOf(header, 0), offset };
    if (place.position >= fileBytes) break;
    header = await readAt(file, place.position, BATCH_HEADER_BYTES);
    // A damaged length can point at a later batch by chance.
    if (!isPlausible(header, 0, search) || baseOffsetOf(header, 0) !== offset) break;
    if ((await resumesAt(file, place.position, search)) !== null) return place;
    const batchBytes = sizeBytesOf(header, 0);
    if (place.position + batchBytes > fileBytes) break;
    const batch = await readAt(file, place.position, batchBytes);
    // A valid batch that its successor does not confirm may belong to another partition.
    if (batch.length < batchBytes || hasValidCrc(batch, 0)) break;
    await hooks.onBlock?.(batchBytes);
  }
  return null;
}

/**
 * The batches within a gap whose CRC, offsets and leader epoch are valid. No neighbour confirms them: they lie between
 * two faults, or belong to another partition.
 */
export async function* unconfirmedBatches(
  file: ReadableFile,
  { start, end }: Gap,
  epochAt: Expected["epochAt"],
): AsyncGenerator<Uint8Array> {
  const expected = { sizeBytes: end.position, endOffset: end.offset, epochAt };
  for await (const { batch } of validBatches(zeroingUnreadable(file), { bad: start, expected })) yield batch;
}

/**
 * The batches within a gap that have a valid CRC and later offsets than the gap. A misdirected write has copied them,
 * from this partition or another. A neighbour must confirm the offsets, or a batch of the gap whose base offset is
 * damaged would pass for one.
 */
export async function* misplacedBatches(file: ReadableFile, { start, end }: Gap): AsyncGenerator<Uint8Array> {
  const readable = zeroingUnreadable(file);
  // The search excludes this position and this offset.
  const bad = { position: start.position - 1, offset: (end.offset - 1) as Offset };
  const expected = { sizeBytes: end.position, endOffset: null, epochAt: () => NO_EPOCH };
  let before: Place | undefined;
  for await (const { position, batch } of validBatches(readable, { bad, expected })) {
    const after = { position: position + batch.length, offset: plusRecords(lastOffsetOf(batch, 0), 1) };
    const next = await readAt(readable, after.position, BATCH_HEADER_BYTES);
    const isFollowed = next.length === BATCH_HEADER_BYTES && baseOffsetOf(next, 0) === after.offset;
    if (isFollowed || (before?.position === position && before.offset === baseOffsetOf(batch, 0))) yield batch;
    before = after;
  }
}

/** The batches with a valid CRC that could follow a damaged batch. */
async function* validBatches(
  file: ReadableFile,
  search: { bad: Place; expected: Expected },
): AsyncGenerator<{ position: number; batch: Uint8Array }> {
  let readTo = 0;
  for await (const position of plausiblePositions(file, search, {})) {
    const sizeBytes = sizeBytesOf(await readAt(file, position, BATCH_HEADER_BYTES), 0);
    if (position < readTo || sizeBytes < BATCH_HEADER_BYTES || position + sizeBytes > search.expected.sizeBytes)
      continue;
    const batch = await readAt(file, position, sizeBytes);
    if (batch.length < sizeBytes || !hasValidCrc(batch, 0)) continue;
    readTo = position + sizeBytes;
    yield { position, batch };
  }
}

/** The positions of the batch headers that could follow a damaged batch. */
async function* plausiblePositions(
  file: ReadableFile,
  search: { bad: Place; expected: Expected },
  hooks: SurveyHooks,
): AsyncGenerator<number> {
  const { bad, expected } = search;
  for (let from = bad.position + 1; from < expected.sizeBytes; from += BLOCK_BYTES) {
    const block = await readAt(file, from, Math.min(BLOCK_BYTES + BATCH_HEADER_BYTES - 1, expected.sizeBytes - from));
    for (let magic = block.indexOf(MAGIC_V2, MAGIC_AT); magic >= 0; magic = block.indexOf(MAGIC_V2, magic + 1)) {
      if (isPlausible(block, magic - MAGIC_AT, search)) yield from + magic - MAGIC_AT;
    }
    await hooks.onBlock?.(block.length);
  }
}

/**
 * Whether valid batches continue from `start` beyond its page, or to the end of the file. A misdirected write can fill
 * a page with valid batches of another partition, whose offsets and epochs may fit by chance. The batch that
 * leaves the page decides, so further damage to records within the page does not hide the intact batches before it.
 */
export async function leavesPage(
  file: ReadableFile,
  start: Place,
  { sizeBytes }: Pick<Expected, "sizeBytes">,
): Promise<boolean> {
  // A batch belongs to the page in which its checked bytes start. The previous page can match the bytes before them by
  // chance: a base offset starts with zeros.
  const checkedFrom = start.position + ATTRIBUTES_AT;
  const pageEnd = checkedFrom - (checkedFrom % PAGE_BYTES) + PAGE_BYTES;
  let { position, offset } = start;
  while (position <= pageEnd && position < sizeBytes) {
    const header = await readAt(file, position, BATCH_HEADER_BYTES);
    const batchBytes = header.length === BATCH_HEADER_BYTES ? sizeBytesOf(header, 0) : 0;
    if (batchBytes < BATCH_HEADER_BYTES || batchBytes > Math.min(BATCH_BYTES_MAX, sizeBytes - position)) return false;
    const batch = await readAt(file, position, batchBytes);
    if (batch.length < batchBytes || baseOffsetOf(batch, 0) !== offset) return false;
    position += batchBytes;
    if ((position > pageEnd || position === sizeBytes) && !hasValidCrc(batch, 0)) return false;
    offset = plusRecords(lastOffsetOf(batch, 0), 1);
  }
  return true;
}

function isPlausible(bytes: Uint8Array, at: number, { bad, expected }: { bad: Place; expected: Expected }): boolean {
  if (bytes.length - at < BATCH_HEADER_BYTES || magicOf(bytes, at) !== MAGIC_V2) return false;
  const sizeBytes = sizeBytesOf(bytes, at);
  if (sizeBytes < BATCH_HEADER_BYTES || sizeBytes > BATCH_BYTES_MAX) return false;
  return baseOffsetOf(bytes, at) > bad.offset && fits(bytes, at, expected);
}

/**
 * The place of an intact batch at `position`, or null. No predecessor confirms its base offset, so its successor or
 * the end of the segment must.
 */
async function resumesAt(
  file: ReadableFile,
  position: number,
  search: { bad: Place; expected: Expected },
): Promise<Place | null> {
  const { sizeBytes: fileBytes, endOffset } = search.expected;
  if (position >= fileBytes) return null;
  const header = await readAt(file, position, BATCH_HEADER_BYTES);
  if (!isPlausible(header, 0, search)) return null;
  const end = position + sizeBytesOf(header, 0);
  if (end > fileBytes) return null;
  const nextOffset = plusRecords(lastOffsetOf(header, 0), 1);
  const next = await readAt(file, end, Math.min(BATCH_HEADER_BYTES, fileBytes - end));
  const confirmed = next.length === BATCH_HEADER_BYTES ? baseOffsetOf(next, 0) : (endOffset ?? nextOffset);
  if (confirmed !== nextOffset) return null;
  const batch = await readAt(file, position, end - position);
  return batch.length === end - position && hasValidCrc(batch, 0)
    ? { position, offset: baseOffsetOf(header, 0) }
    : null;
}

export async function readAt(file: ReadableFile, position: number, sizeBytes: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(sizeBytes);
  return bytes.subarray(0, await file.read(bytes, position));
}

/** Pages that the disk cannot read appear as zeros, so that a read error is one more kind of damaged batch. */
export function zeroingUnreadable(file: ReadableFile): ReadableFile {
  return {
    read: async (target, position) =>
      (await orUnreadable(file.read(target, position), null)) ??
      (await readByPage(file, target, { position, fill: 0 })),
  };
}

/** Like `file.read`, but sets the bytes of each unreadable page to `fill`. */
export async function readByPage(
  file: ReadableFile,
  target: Uint8Array,
  { position, fill }: { position: number; fill: number },
): Promise<number> {
  for (let at = 0; at < target.length;) {
    const page = target.subarray(at, at + PAGE_BYTES - ((position + at) % PAGE_BYTES));
    const length = await orUnreadable(file.read(page, position + at), null);
    if (length === null) page.fill(fill);
    else if (length < page.length) return at + length;
    at += page.length;
  }
  return target.length;
}
