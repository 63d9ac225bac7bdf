import { higherOffset, type LeaderEpoch, NO_EPOCH, type Offset, offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import type { DiskFile } from "#ports/disk.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  hasValidCrc,
  lastOffsetDeltaOf,
  lastOffsetOf,
  leaderEpochOf,
  MAGIC_V2,
  magicOf,
  newestTimestampOf,
  recordsCountOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { BATCH_BYTES_MAX } from "../read/batch-scan.ts";
import { confirmedPlace, startOf } from "../damage/indexed-place.ts";
import { type Gap, nextGap, type Place, type SurveyHooks, zeroingUnreadable } from "../damage/segment-survey.ts";
import type { LogFolder } from "../log-folder.ts";
import type { KnownProducers } from "../producers/producer-rebuild.ts";
import { ProducerFeed, replayProducers } from "../producers/producer-replay.ts";
import { noTimestamp, type Segment } from "../segment.ts";
import type { EpochEvidence, Stretch } from "./decide/epoch-vote.ts";
import type { GapRules, ScanResult } from "./decide/tail-plan.ts";
import { mayBeLostWrite } from "./lost-write.ts";
import { retryingReads } from "./retried-reads.ts";
import { truncateFile } from "./segment-end.ts";

/** A batch's length field follows its base offset, and counts the bytes after itself. */
const LENGTH_AT = 8;
const LENGTH_END = 12;

export interface ScanOptions extends GapRules {
  /** The scan starts at the last index entry below this offset. */
  readonly from: Offset;
  /** No write below this offset is torn. */
  readonly syncedEnd: Offset;
  readonly evidence: Pick<EpochEvidence, "known" | "knownEnd" | "recorded">;
  /** Is read on to the end of the scan. */
  readonly producers: KnownProducers;
  readonly indexIntervalBytes: number;
  readonly nowMs: number;
}

/** A stretch, and where it begins. */
export interface PlacedStretch extends Stretch {
  readonly segment: Segment;
  readonly position: number;
  to: Offset;
  batches: number;
}

/** The index of the first segment that a scan from `from` reads. */
export const firstScanned = (segments: readonly Segment[], from: Offset): number =>
  // The segment that ends at the recovery point may lack the last entry of its time index: that comes with the next.
  Math.max(
    0,
    segments.findLastIndex((segment) => segment.baseOffset < from),
  );

/**
 * Verifies the end of a log, and rebuilds its indexes and producer state from the intact batches, up to the first gap
 * that cannot be kept. It removes no records, and may be repeated.
 */
export function scanTail(
  folder: LogFolder,
  segments: readonly Segment[],
  options: ScanOptions,
): Promise<ScanResult<PlacedStretch>> {
  return new TailScan(folder, segments, options).run();
}

class TailScan {
  readonly #folder: LogFolder;
  readonly #segments: readonly Segment[];
  readonly #options: ScanOptions;
  readonly #stretches: PlacedStretch[] = [];
  readonly #damaged: OffsetRange[] = [];
  readonly #written: OffsetRange[] = [];
  #readBytes = 0;

  constructor(folder: LogFolder, segments: readonly Segment[], options: ScanOptions) {
    this.#folder = folder;
    this.#segments = segments;
    this.#options = options;
  }

  async run(): Promise<ScanResult<PlacedStretch>> {
    const { from, producers, nowMs } = this.#options;
    const first = firstScanned(this.#segments, from);
    const start = await this.#rewind(this.#segments[first]!, from);
    await this.#replayTo(first, start);
    const feed = new ProducerFeed({ ...producers, upTo: higherOffset(producers.upTo, start.offset) }, nowMs);
    for (const [index, segment] of this.#segments.entries()) {
      if (index < first) continue;
      const place = index === first ? start : await this.#rewind(segment, segment.baseOffset);
      const endOffset = this.#segments[index + 1]?.baseOffset ?? null;
      const isComplete = !segment.isOnDisk || (await this.#scanSegment(segment, { start: place, endOffset }, feed));
      if (segment.mustPersistIndexes) await segment.persistIndexes();
      if (!isComplete || endOffset === null) break;
      segment.endOffset = endOffset;
      feed.skipTo(endOffset);
      segment.seal();
    }
    return {
      start: start.offset,
      end: this.#segments.at(-1)!.endOffset,
      snapshotEnd: producers.upTo,
      stretches: this.#stretches,
      damaged: this.#damaged,
      written: this.#written,
      readBytes: this.#readBytes,
    };
  }

  /** Rewinds a segment to its last index entry below `trusted`, or to its start. */
  async #rewind(segment: Segment, trusted: Offset): Promise<Place> {
    const isIndexed = segment.isOnDisk && trusted > segment.baseOffset;
    const indexed = isIndexed ? await orUnreadable(this.#rewindIndexes(segment, trusted), null) : null;
    if (indexed === null) segment.clearIndexes();
    const place = indexed ?? startOf(segment);
    segment.cutBack({ sizeBytes: place.position, endOffset: place.offset });
    return place;
  }

  async #rewindIndexes(segment: Segment, trusted: Offset): Promise<Place | null> {
    const { offsetIndex, timeIndex } = segment;
    const offsets = await offsetIndex.countSane(segment.sizeBytes);
    if (offsets.count === 0 || !offsets.isAll || !(await timeIndex.isSane(offset(Number.MAX_SAFE_INTEGER))))
      return null;
    const entry = await offsetIndex.truncateTo(trusted);
    if (entry === null) return null;
    const time = await timeIndex.truncateTo(plusRecords(entry.offset, 1));
    segment.maxTimestamp = time ?? noTimestamp(segment.baseOffset);
    const place = await this.#folder.shared.files.useExisting(segment.path, (file) => confirmedPlace(file, entry));
    return place !== null && place.offset > segment.baseOffset ? place : null;
  }

  /** Reads producer state up to the place where the scan starts. */
  async #replayTo(index: number, { position, offset: endOffset }: Place): Promise<void> {
    const { readBytes, skipped } = await replayProducers(this.#folder.shared, {
      segments: this.#segments.slice(0, index + 1),
      known: this.#options.producers,
      epochs: this.#options.evidence.known,
      nowMs: this.#options.nowMs,
      endPosition: position,
      endOffset,
      onAborted: (segment, aborted) => segment.noteAborted(aborted),
    });
    this.#readBytes += readBytes;
    this.#damaged.push(...skipped);
  }

  /** False if a gap ended the scan: the segment then ends before that gap, although its file does not. */
  async #scanSegment(
    segment: Segment,
    { start, endOffset }: { start: Place; endOffset: Offset | null },
    feed: ProducerFeed,
  ): Promise<boolean> {
    const { known, knownEnd } = this.#options.evidence;
    const epochAt = (at: Offset): LeaderEpoch => (at < knownEnd ? known.epochAt(at) : NO_EPOCH);
    const hooks = this.#hooks(segment, feed);
    let surplusAt: number | null = null;
    const isComplete = await this.#folder.shared.files.useExisting(segment.path, async (file) => {
      const expected = { sizeBytes: file.sizeBytes, endOffset, epochAt };
      for (let place = start; ;) {
        const gap = await nextGap(retryingReads(file), { start: place, expected }, hooks);
        if (gap === null) return true;
        const range = { from: gap.start.offset, to: gap.end.offset };
        const hasEnd = endOffset !== null || (await this.#resumesAfter(file, gap));
        const isKept = hasEnd && (this.#options.canKeep(range) || (await this.#noteIfWritten(file, gap)));
        const { position } = gap.start;
        if (isKept && range.to === range.from) surplusAt = position;
        else if (isKept && range.to <= knownEnd) this.#damaged.push(range);
        else this.#stretches.push({ ...range, epoch: null, batches: 0, segment, position });
        if (!isKept) return false;
        place = gap.end;
        segment.sizeBytes = place.position;
      }
    });
    if (surplusAt !== null) await truncateFile(this.#folder, segment, surplusAt);
    segment.writtenBytes = segment.sizeBytes;
    segment.syncedBytes = Math.min(start.position, segment.sizeBytes);
    return isComplete;
  }

  /** The intact batches after damage may be the last copy of acknowledged records, even above the synced end. */
  async #noteIfWritten(file: DiskFile, gap: Gap): Promise<boolean> {
    if (gap.end.position >= file.sizeBytes || (await mayBeLostWrite(file, gap))) return false;
    this.#written.push({ from: gap.start.offset, to: gap.end.offset });
    return true;
  }

  /** Whether the last segment has a batch after the gap, and the offsets of that batch can be trusted. */
  async #resumesAfter(file: DiskFile, gap: Gap): Promise<boolean> {
    const { start, end } = gap;
    if (end.offset === start.offset) return false;
    const damaged = await headerAt(file, start.position);
    if (start.offset >= this.#options.syncedEnd && (await isTornWrite(file, gap, damaged))) return false;
    const count = end.offset - start.offset;
    if (lastOffsetDeltaOf(damaged, 0) + 1 === count || recordsCountOf(damaged, 0) === count) return true;
    // No CRC covers a base offset. The survey has compared it with that of the next batch, if there is one.
    const next = await headerAt(file, end.position);
    if (end.position + sizeBytesOf(next, 0) + BATCH_HEADER_BYTES <= file.sizeBytes) return true;
    return this.#options.confirms({ from: end.offset, to: plusRecords(lastOffsetOf(next, 0), 1) });
  }

  #hooks(segment: Segment, feed: ProducerFeed): SurveyHooks {
    const { indexIntervalBytes, evidence } = this.#options;
    return {
      onBatch: (bytes, at, { position, sizeBytes }) => {
        const lastOffset = lastOffsetOf(bytes, at);
        segment.note({ lastOffset, maxTimestampMs: newestTimestampOf(bytes, at), sizeBytes }, indexIntervalBytes);
        const aborted = feed.add(bytes, at);
        if (aborted !== null) segment.noteAborted(aborted);
        const from = baseOffsetOf(bytes, at);
        if (from < evidence.knownEnd) return;
        const epoch = leaderEpochOf(bytes, at);
        const last = this.#stretches.at(-1);
        // Where a recorded epoch begins, a batch that repeats the previous epoch is judged by itself.
        if (last?.epoch === epoch && evidence.recorded?.epochAt(last.from) === evidence.recorded?.epochAt(from)) {
          last.to = segment.endOffset;
          last.batches++;
        } else this.#stretches.push({ from, to: segment.endOffset, epoch, batches: 1, segment, position });
      },
      onBlock: async (sizeBytes) => void (this.#readBytes += sizeBytes),
    };
  }
}

async function headerAt(file: DiskFile, position: number): Promise<Uint8Array> {
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  await zeroingUnreadable(retryingReads(file)).read(header, position);
  return header;
}

/**
 * Whether a gap begins with a batch that the file is too short for, and not with a damaged length. What looks like the
 * next intact batch is then part of a record's value.
 */
async function isTornWrite(file: DiskFile, { start, end }: Gap, header: Uint8Array): Promise<boolean> {
  // A write that ends after the header has written it correctly. Damage can begin between base offset and length.
  if (baseOffsetOf(header, 0) !== start.offset || magicOf(header, 0) !== MAGIC_V2) return false;
  if (start.position + sizeBytesOf(header, 0) <= file.sizeBytes) return false;
  const bytes = Buffer.alloc(Math.min(end.position - start.position, BATCH_BYTES_MAX));
  await zeroingUnreadable(retryingReads(file)).read(bytes, start.position);
  // The CRC confirms the true length. The batch ends with the gap, unless the gap includes the next batch too.
  const nextAt = headerPosition(bytes, start.offset + lastOffsetDeltaOf(header, 0) + 1);
  return ![bytes.length, nextAt].some((sizeBytes) => {
    if (sizeBytes < BATCH_HEADER_BYTES) return false;
    bytes.writeInt32BE(sizeBytes - LENGTH_END, LENGTH_AT);
    return hasValidCrc(bytes, 0);
  });
}

/** The position of a later batch header with this base offset; −1 if there is none. */
function headerPosition(bytes: Uint8Array, baseOffset: number): number {
  for (let at = BATCH_HEADER_BYTES; at + BATCH_HEADER_BYTES <= bytes.length; at++) {
    if (magicOf(bytes, at) === MAGIC_V2 && baseOffsetOf(bytes, at) === baseOffset) return at;
  }
  return -1;
}
