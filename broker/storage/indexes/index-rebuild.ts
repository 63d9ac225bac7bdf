import type { Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { NO_BYTES } from "#base/empty.ts";
import { isControl } from "#protocol/records/record-batch.ts";
import { encodeAborted } from "./aborted-index.ts";
import { startOf } from "../damage/indexed-place.ts";
import { expectedOf, fileOf, recordGap } from "../damage/segment-inspector.ts";
import { type Expected, type Gap, nextGap, type Place, type ReadableFile } from "../damage/segment-survey.ts";
import type { LogConfig } from "../log-config.ts";
import type { LogTurns } from "../log-turns.ts";
import type { AbortedTransaction } from "../producers/producer-state.ts";
import type { Segment } from "../segment.ts";
import { type ReplayedLog, replayAborted } from "./aborted-rebuild.ts";
import { batchPlaceOf, IndexAudit, IndexBuilder, type IndexContents } from "./index-builder.ts";

export interface RebuiltLog extends ReplayedLog {
  readonly config: LogConfig;
  readonly logger: Logger;
  readonly turns: LogTurns;
  /** The `.txnindex` entries of markers at or above this offset may be missing or wrong. */
  readonly abortedEnd: number;
  whenWritten(offset: Offset): Promise<void>;
}

/** How a survey reads. By default at full speed, by a caller that keeps the files from being swapped. */
export interface SurveyAccess {
  fileOf(segment: Segment): ReadableFile;
  onBlock?: (sizeBytes: number) => Promise<void>;
}

interface RebuildOptions {
  readonly foundBy: string;
  /** See LogTurns.checkInterrupt. */
  readonly isInterruptible: boolean;
}

const hasOffsets = ({ start, end }: Gap): boolean => start.offset < end.offset;

/** One pass over a segment that finds its gaps and derives its indexes. Appends may continue meanwhile. */
export class IndexRebuild {
  readonly segment: Segment;
  readonly gaps: Gap[] = [];
  /** The suffixes of the index files that were wrong. */
  readonly wrongFiles: string[] = [];
  readonly #log: RebuiltLog;
  readonly #foundBy: string;
  readonly #builder: IndexBuilder;
  readonly #audit: IndexAudit;
  readonly #wasClosed: boolean;
  readonly #isInterruptible: boolean;
  #hasMarker = false;
  /** Where the survey continues. */
  #place: Place;
  /** The aborted transactions of the surveyed part; null: a damaged range hides some. */
  #replayed: { readonly aborted: AbortedTransaction[] | null } | null = null;

  static async start(log: RebuiltLog, segment: Segment, options: RebuildOptions): Promise<IndexRebuild> {
    const wasClosed = segment !== log.segments.at(-1);
    const offsets = await segment.offsetIndex.file.entries();
    const times = await segment.timeIndex.file.entries();
    return new IndexRebuild(log, segment, { ...options, wasClosed, offsets, times });
  }

  private constructor(
    log: RebuiltLog,
    segment: Segment,
    start: IndexContents & RebuildOptions & { wasClosed: boolean },
  ) {
    this.#log = log;
    this.#wasClosed = start.wasClosed;
    this.#isInterruptible = start.isInterruptible;
    this.segment = segment;
    this.#foundBy = start.foundBy;
    const { baseOffset } = segment;
    this.#builder = new IndexBuilder({ baseOffset, indexIntervalBytes: log.config.indexIntervalBytes });
    this.#audit = new IndexAudit(baseOffset, start);
    this.#place = startOf(segment);
  }

  /** The end of what was surveyed. */
  get end(): Place {
    return this.#place;
  }

  get #directAccess(): SurveyAccess {
    const onBlock = async (): Promise<void> => {
      if (this.#isInterruptible) this.#log.turns.checkInterrupt();
    };
    return { fileOf: (segment) => fileOf(this.#log, segment), onBlock };
  }

  /** Reads what is written by now, and records the gaps. */
  async survey(access: SurveyAccess = this.#directAccess): Promise<void> {
    const expected = expectedOf(this.#log, this.segment);
    await this.#surveyTo(expected, access);
    if (!this.segment.isAbortedVerified) await this.#replay(expected, access);
  }

  async #surveyTo(expected: Expected & { endOffset: Offset }, access: SurveyAccess): Promise<void> {
    const { segment } = this;
    const onBatch = (bytes: Uint8Array, at: number, { position }: { position: number }): void => {
      const batch = batchPlaceOf(bytes, at);
      this.#builder.add(batch, position);
      this.#audit.add(batch, position);
      this.#hasMarker ||= isControl(bytes, at);
    };
    const file = access.fileOf(segment);
    for (;;) {
      const gap = await nextGap(file, { start: this.#place, expected }, { onBatch, onBlock: access.onBlock });
      this.#place = gap?.end ?? { position: expected.sizeBytes, offset: expected.endOffset };
      if (gap === null) return;
      this.gaps.push(gap);
      recordGap(this.#log, segment, { gap, foundBy: this.#foundBy });
    }
  }

  async #replay(expected: Expected & { endOffset: Offset }, access: SurveyAccess): Promise<void> {
    if (this.gaps.some(hasOffsets)) this.#replayed = { aborted: null };
    else if (!this.#hasMarker) this.#replayed = { aborted: [] };
    else this.#replayed = { aborted: await replayAborted(this.#log, this.segment, { ...access, expected }) };
  }

  /**
   * Catches up with the appends, and replaces the indexes that are not verified. False if the segment has left the log.
   * The files must not be swapped meanwhile.
   */
  async install(): Promise<boolean> {
    const { segment } = this;
    const log = this.#log;
    const expected = { ...expectedOf(log, segment), sizeBytes: segment.sizeBytes, endOffset: segment.endOffset };
    const appended: NonNullable<Segment["appended"]> = { batches: [], aborted: [] };
    segment.appended = appended;
    let isCompacted = false;
    let storedAborted: Uint8Array = NO_BYTES;
    // While producer state has a gap, the aborts that are noted meanwhile cannot be relied on.
    const { abortedEnd } = log;
    try {
      await log.whenWritten(expected.endOffset);
      const hadMarker = this.#hasMarker;
      this.#hasMarker = false;
      const gapCount = this.gaps.length;
      await this.#surveyTo(expected, this.#directAccess);
      const isOutdated = this.#replayed === null || this.#hasMarker || this.gaps.length > gapCount;
      this.#hasMarker ||= hadMarker;
      if (!this.segment.isAbortedVerified && isOutdated) await this.#replay(expected, this.#directAccess);
      else if (isOutdated) this.#replayed = null;
      if (this.#replayed !== null) isCompacted = (await log.folder.readSuperseded()) > 0;
      if (this.#replayed !== null) storedAborted = (await segment.aborted?.file.entries()) ?? NO_BYTES;
    } finally {
      segment.appended = null;
    }
    if (log.isClosed || !log.segments.includes(segment)) return false;
    const surplus = this.gaps.findLast((gap) => !hasOffsets(gap));
    segment.surplusBytes = surplus === undefined ? 0 : surplus.end.position - surplus.start.position;
    this.#installIndexes(appended.batches);
    this.#installAborted({ appended: appended.aborted, stored: isCompacted ? null : storedAborted, abortedEnd });
    if (this.wrongFiles.length > 0) {
      log.logger.warn("rebuilt damaged index files", { segment: segment.path, files: this.wrongFiles.join(" ") });
    }
    return true;
  }

  #installIndexes(appended: NonNullable<Segment["appended"]>["batches"]): void {
    const { segment } = this;
    const { offsetIndex, timeIndex } = segment;
    const isComplete = !this.gaps.some(hasOffsets);
    if (segment.areIndexesVerified) return;
    // A segment that has rolled since the start got its last time index entry after the indexes were read.
    const wrong = this.#audit.wrongFiles({ isClosed: this.#wasClosed });
    let { position } = this.#place;
    for (const batch of appended) {
      this.#builder.add(batch, position);
      position += batch.sizeBytes;
    }
    const { offsets, times } = this.#builder.finish();
    // The indexes of a damaged segment cannot be judged, and those of an incomplete rebuild are known to differ.
    if (isComplete && segment.indexState !== "incomplete") {
      // A large segment has no entry if it is a single batch, or if `index.interval.bytes` is large.
      const isDamaged = offsetIndex.file.isDamaged && offsets.length > 0;
      if (isDamaged || wrong.includes(".index")) this.wrongFiles.push(".index");
      if (timeIndex.file.isDamaged || wrong.includes(".timeindex")) this.wrongFiles.push(".timeindex");
    }
    offsetIndex.file.replace(offsets);
    timeIndex.replace(times);
    segment.maxTimestamp = this.#builder.maxTimestamp;
    segment.indexState = isComplete ? "verified" : "incomplete";
  }

  /** `stored` is null if it cannot be judged: compaction may have removed the records that it names. */
  #installAborted(known: { appended: AbortedTransaction[]; stored: Uint8Array | null; abortedEnd: number }): void {
    const { appended, stored } = known;
    const { segment } = this;
    if (this.#replayed === null || this.segment.isAbortedVerified) return;
    const { aborted } = this.#replayed;
    if (aborted === null || segment.endOffset > Math.min(known.abortedEnd, this.#log.abortedEnd)) {
      segment.abortedState = "incomplete";
      return;
    }
    const entries = encodeAborted([...aborted, ...appended]);
    // Some of the appended entries may have come after the file was read.
    const comparedBytes = Math.max(stored?.length ?? 0, encodeAborted(aborted).length);
    const isWrong = stored !== null && Buffer.compare(entries.subarray(0, comparedBytes), stored) !== 0;
    if (isWrong) this.wrongFiles.push(".txnindex");
    segment.replaceAborted(entries);
    segment.abortedState = "verified";
  }
}
