import { isTidemarkError, type TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { covers, type OffsetRange, type OffsetRanges, overlaps, rangesWithin, withRange } from "#base/offset-ranges.ts";
import { emptyBatch } from "#protocol/records/record-batch.ts";
import type { LogCompaction } from "../compaction/log-compaction.ts";
import type { Gap, Place } from "../damage/segment-survey.ts";
import type { LogCore } from "../log-core.ts";
import { leaveToStore } from "../remote/local-start.ts";
import { type Segment, segmentHolding } from "../segment.ts";
import { foreignBytesBefore } from "./foreign-batches.ts";
import { type FetchedRun, GapFill, type Hole } from "./gap-fill.ts";
import { findGap, readMisplaced, readUnconfirmed } from "./intact-read.ts";
import { rewritePrefix } from "./prefix-rewrite.ts";
import { SegmentEditor } from "./segment-editor.ts";
import { type Receiver, SourceCursor } from "./source-cursor.ts";
import type { Source, Supply, SupplyRequest } from "./supply.ts";
import { OFFSET_DELTA_MAX } from "../offset-delta.ts";

/** Fetched batches are written in steps of this size. */
const STEP_BYTES = 8 * 1024 * 1024;

/** Keeps the valid batches within a gap, which may be the last copy of their records (docs/adr/0042). */
export interface BatchKeeper {
  /** Stores the batches durably, until the log has their offsets again. */
  keep(batches: AsyncIterable<Uint8Array>): Promise<void>;
  /** Reports the stored batches with these offsets to the administrator. */
  report(range: OffsetRange): Promise<void>;
}

export interface RepairRequest {
  /** All other replicas of the partition, in the order in which they are asked. */
  readonly sources: readonly Source[];
  /** The pending copies of the replicas, including this one. They supply only what no log has (docs/adr/0053). */
  readonly stranded?: readonly Source[];
  readonly highWatermark: Offset;
  /** The records below this offset stay deleted after a crash: the log start is confirmed and stored. Omitted: 0. */
  readonly deletedEnd?: Offset;
  /** The offsets that an administrator has chosen to skip. */
  readonly skip: OffsetRanges;
  /** Omitted: the replica leads. */
  readonly follower?: { readonly isInSync: boolean } | undefined;
  /** Omitted: only the quarantine keeps the bytes of a gap. */
  readonly keeper?: BatchKeeper | undefined;
  /** The log may lack committed records, so the keeper also gets misplaced batches. Omitted: false. */
  readonly mayLackRecords?: boolean;
}

export interface RepairResult {
  /** Offsets that were fetched, and the size of their batches. */
  repaired: OffsetRanges;
  repairedBytes: number;
  /** Offsets that no replica supplied, and that are still damaged. */
  unavailable: OffsetRanges;
  /** Offsets at or above the log start that were replaced by placeholders. */
  skipped: OffsetRanges;
}

interface RepairedLog {
  readonly core: LogCore;
  readonly compaction: LogCompaction;
  readonly isCompacted: boolean;
  supply(request: SupplyRequest, highWatermark: Offset): Promise<Supply>;
}

interface AttemptRequest extends RepairRequest {
  /** Offsets that must not be written in place. */
  readonly unwritable: OffsetRanges;
  /** The `searched` of the last attempt. */
  readonly searched?: OffsetRanges;
}

interface Located {
  readonly segment: Segment;
  readonly gap: Gap;
}

/** One pass over the damaged ranges of a log. */
export class RepairAttempt {
  readonly result: RepairResult = { repaired: [], repairedBytes: 0, unavailable: [], skipped: [] };
  readonly editor: SegmentEditor;
  /** The gaps whose misplaced batches the keeper has. */
  searched: OffsetRanges;
  readonly #repair: RepairedLog;
  readonly #log: LogCore;
  readonly #request: AttemptRequest;
  readonly #receiver: Receiver;
  readonly #peers: readonly SourceCursor[];
  readonly #stranded: readonly SourceCursor[];
  /** Where the last write ended. A survey can start there, although the index has no entry for it yet. */
  #written: { readonly segment: Segment; readonly next: Place } | null = null;
  #skippedElsewhere: OffsetRanges = [];
  /** The gaps whose unconfirmed batches the keeper has. */
  #kept: OffsetRanges = [];

  constructor(repair: RepairedLog, request: AttemptRequest) {
    const log = repair.core;
    const { follower } = request;
    this.#repair = repair;
    this.#log = log;
    this.#request = request;
    this.searched = request.searched ?? [];
    this.editor = new SegmentEditor(log, repair.compaction);
    this.#receiver = {
      firstOffset: log.segments[0]!.baseOffset,
      logEnd: log.ends.logEnd,
      highWatermark: request.highWatermark,
      epochAt: (offset) => log.epochs.epochAt(offset),
      // A follower may not know yet that it has left the ISR.
      hasCaughtUp: (committedEnd) => follower === undefined || (follower.isInSync && log.ends.logEnd >= committedEnd),
    };
    // Requested only if needed: a source may have to verify its transaction indexes first.
    const withTransactions = repair.isCompacted;
    this.#peers = request.sources.map((source) => new SourceCursor(source, this.#receiver, { withTransactions }));
    const { stranded = [] } = request;
    this.#stranded = stranded.map((source) => new SourceCursor(source, this.#receiver, { withTransactions: false }));
  }

  /**
   * Extends damaged ranges over the batches of another partition that precede them.
   * @throws RepairOvertaken, TidemarkError
   */
  async eraseForeign(): Promise<void> {
    const log = this.#log;
    // In a compacted log, damage that a source has outside the gaps would delay their repair.
    const separate = (source: Source) => new SourceCursor(source, this.#receiver, { withTransactions: false });
    const peers = this.#repair.isCompacted ? this.#request.sources.map(separate) : this.#peers;
    for (const { from: gapAt } of log.damage.ranges) {
      const segment = segmentHolding(log.segments, gapAt);
      if (segment === undefined || gapAt === segment.baseOffset) continue;
      this.editor.check(segment);
      const sizeBytes = await foreignBytesBefore(log, segment, { gapAt, peers });
      if (sizeBytes === 0) continue;
      await this.editor.eraseStart(segment, sizeBytes);
      log.damage.add({ from: segment.baseOffset, to: gapAt }, { foundBy: "repair" });
    }
  }

  /** @throws RepairOvertaken, TidemarkError */
  async run(ranges: OffsetRanges): Promise<void> {
    let failure: TidemarkError | null = null;
    for (const range of ranges) {
      await this.#fetch(range).catch((error: unknown) => {
        if (!isTidemarkError(error)) throw error;
        failure ??= error;
      });
    }
    if (this.#log.tiers !== null) await this.#leaveToStore();
    await this.#skipHoles();
    if (failure !== null) throw failure;
  }

  /** Removes the bytes of a segment that lie between or after its batches. */
  async removeSurplus(segment: Segment): Promise<void> {
    const { baseOffset, endOffset: to } = segment;
    let found = await this.#locate({ from: baseOffset, to });
    if (found === null) await this.editor.truncateGrowth(segment);
    while (found !== null) found = await this.#locate({ from: found.gap.end.offset, to });
  }

  /** Writes what the other replicas have of the gaps in the range. */
  async #fetch({ from, to }: OffsetRange): Promise<void> {
    for (let found = await this.#locate({ from, to }); found !== null;) {
      const { start, end } = found.gap;
      await this.#fill(found, { from: start.offset, to: end.offset });
      found = await this.#locate({ from: end.offset, to });
    }
  }

  async #fill(first: Located, { from, to }: OffsetRange): Promise<void> {
    const { isCompacted, compaction } = this.#repair;
    const fill = new GapFill(this.#peers, { isCompacted, supersededEnd: compaction.supersededEnd }, this.#stranded);
    const state = { fill, isPrefixReady: false };
    let isCompared = !isCompacted;
    for (let found: Located | null = first, at = from; found !== null && at < to;) {
      const { segment, gap } = found;
      const wanted = { from: higherOffset(at, gap.start.offset), to: lowerOffset(to, gap.end.offset) };
      const maxBytes = Math.min(STEP_BYTES, this.editor.roomBytes(segment, gap));
      const run = await state.fill.next(wanted, { maxBytes });
      if (run.kind === "batches" && !isCompared) {
        // This reads the rest of the log, which is pointless while no replica has anything for the gap.
        await state.fill.compareWithLocal(this.#local(), { from: to, to: this.#log.ends.writtenEnd });
        isCompared = true;
        continue;
      }
      at = run.to;
      if (run.kind === "hole") this.#noteHole(run);
      else if (!(await this.#write(found, run, state))) this.#noteHole(run);
      if (run.kind === "batches" || at >= gap.end.offset) found = await this.#locate({ from: at, to });
    }
  }

  #noteHole(hole: Hole | FetchedRun): void {
    this.result.unavailable = withRange(this.result.unavailable, hole);
    if (hole.kind === "hole" && hole.isSkipped) this.#skippedElsewhere = withRange(this.#skippedElsewhere, hole);
  }

  /** False if the batches cannot be trusted without a replica that is down. */
  async #write(found: Located, run: FetchedRun, state: { fill: GapFill; isPrefixReady: boolean }): Promise<boolean> {
    let located: Located | null = found;
    if (run.isReduced && !state.isPrefixReady) {
      await this.#rewritePrefix({ from: run.from, to: found.gap.end.offset }, { isFinal: false });
      state.isPrefixReady = true;
      located = await this.#locate(run);
    }
    const isDoubtful = this.#peers.some(({ isDown }) => isDown) && this.#peers.every(({ hasHoles }) => hasHoles);
    const needsAll = run.isReduced || state.fill.hasLocalRemovals;
    if (needsAll && isDoubtful && rangesWithin(this.#request.skip, run).length === 0) return false;
    // Another read of the gap gave another result. The next attempt starts over.
    if (located === null || located.gap.start.offset > run.from || located.gap.end.offset < run.to) return true;
    await this.#relyOnSources();
    if (run.from > located.gap.start.offset || run.to < located.gap.end.offset) await this.#keepUnconfirmed(located);
    await this.#patch(located, run.batches);
    this.result.repaired = withRange(this.result.repaired, run);
    for (const { length } of run.batches) this.result.repairedBytes += length;
    return true;
  }

  /** Comes before any skip: a placeholder would hide records that the object store has. */
  async #leaveToStore(): Promise<void> {
    const log = this.#log;
    this.editor.check();
    await leaveToStore(log, this.result.unavailable, this.#repair.compaction);
    this.editor.check();
    this.result.unavailable = rangesWithin(this.result.unavailable, { from: log.copyStart, to: log.ends.logEnd });
  }

  /** Fills holes with placeholders: those that were deleted, and those that an administrator has chosen to skip. */
  async #skipHoles(): Promise<void> {
    const isEverySourceUp = this.#peers.every(({ isDown }) => !isDown);
    const skip = (isEverySourceUp ? this.#skippedElsewhere : []).reduce(withRange, this.#request.skip);
    const { deletedEnd = 0 } = this.#request;
    // A full disk may have kept the local log start below these offsets.
    const storedEnd = this.#log.tiers?.remote.endOffset ?? FIRST_OFFSET;
    const lost = this.result.unavailable.flatMap(({ from, to }) =>
      to <= deletedEnd ? [{ from, to }] : rangesWithin(skip, { from: higherOffset(from, storedEnd), to }),
    );
    // All transactions first: a placeholder may invalidate the `.txnindex` that has their outcomes.
    for (const range of lost) await this.#rewritePrefix(range, { isFinal: true });
    for (const range of lost) await this.#writePlaceholders(range);
  }

  async #writePlaceholders(range: OffsetRange): Promise<void> {
    for (let { from } = range; from < range.to;) {
      const found = await this.#locate({ from, to: range.to });
      if (found === null) return;
      from = higherOffset(from, found.gap.start.offset);
      const to = lowerOffset(lowerOffset(range.to, found.gap.end.offset), plusRecords(from, OFFSET_DELTA_MAX));
      const visible = { from: higherOffset(from, this.#log.ends.logStart), to };
      await this.#keepUnconfirmed(found);
      if (visible.from < to) await this.#request.keeper?.report(visible);
      await this.#patch(found, this.#placeholders({ from, to }));
      this.editor.hasReshaped = true;
      this.result.skipped = withRange(this.result.skipped, visible);
      from = to;
    }
  }

  /** A patch may replace any bytes of a gap, also those of offsets that it does not restore. */
  async #keepUnconfirmed({ segment, gap }: Located): Promise<void> {
    const offsets = { from: gap.start.offset, to: gap.end.offset };
    if (covers(this.#kept, offsets)) return;
    const check = (): void => this.editor.check(segment);
    await this.#request.keeper?.keep(readUnconfirmed(this.#log, segment, { gap, check }));
    this.#kept = withRange(this.#kept, offsets);
  }

  /** The originals of the batches that a misdirected write has copied into a gap may be lost on every replica. */
  async #keepMisplaced({ segment, gap }: Located): Promise<void> {
    const { keeper, mayLackRecords } = this.#request;
    const offsets = { from: gap.start.offset, to: gap.end.offset };
    // A misdirected write destroys offsets, so a gap without offsets is not one.
    if (mayLackRecords !== true || offsets.from === offsets.to || covers(this.searched, offsets)) return;
    await keeper?.keep(readMisplaced(this.#log, segment, { gap, check: () => this.editor.check(segment) }));
    this.searched = withRange(this.searched, offsets);
  }

  /** One for each leader epoch. */
  #placeholders({ from, to }: OffsetRange): Uint8Array[] {
    const { epochs } = this.#log;
    const later = epochs.entries().flatMap(([, start]) => (start > from && start < to ? [start] : []));
    return [from, ...later].map((baseOffset, index) => {
      const leaderEpoch = Math.max(0, epochs.epochAt(baseOffset)) as LeaderEpoch;
      return emptyBatch({ baseOffset, lastOffset: plusRecords(later[index] ?? to, -1), leaderEpoch, isSkipped: true });
    });
  }

  async #rewritePrefix(gap: OffsetRange, { isFinal }: { isFinal: boolean }): Promise<void> {
    const withOutcomes = (source: Source) => new SourceCursor(source, this.#receiver, { withTransactions: true });
    const isUp = (_: Source, index: number): boolean => !this.#peers[index]!.isDown;
    const peers = isFinal ? this.#request.sources.filter(isUp).map(withOutcomes) : this.#peers;
    const beforeSwap = (): Promise<void> => this.#relyOnSources();
    this.#written = null;
    await rewritePrefix({ log: this.#log, editor: this.editor, local: this.#local(), peers, gap, isFinal, beforeSwap });
  }

  /** The newer records for which a source compacted older ones are synced before its compacted batches are written. */
  async #relyOnSources(): Promise<void> {
    const end = this.#peers.reduce((most, peer) => higherOffset(most, peer.supersededEnd), 0 as Offset);
    const { compaction } = this.#repair;
    if (end <= compaction.supersededEnd) return;
    await this.#log.flush();
    await this.#log.turns.run(async () => {
      this.editor.check();
      await compaction.announce(end);
    });
  }

  #local(): SourceCursor {
    // The local log needs no comparison with itself.
    const all = Number.MAX_SAFE_INTEGER as Offset;
    const itself = { ...this.#receiver, logEnd: all, highWatermark: all, hasCaughtUp: () => true };
    return new SourceCursor((request) => this.#repair.supply(request, all), itself, { withTransactions: true });
  }

  async #patch({ segment, gap }: Located, batches: readonly Uint8Array[]): Promise<void> {
    const offsets = { from: gap.start.offset, to: gap.end.offset };
    const mayOverwrite = !this.#request.unwritable.some((range) => overlaps(range, offsets));
    await this.#keepMisplaced({ segment, gap });
    this.#written = await this.editor.patch(segment, gap, { batches, mayOverwrite });
  }

  /** The first gap with offsets that overlaps the range. Gaps without offsets are removed on the way. */
  async #locate(range: OffsetRange): Promise<Located | null> {
    const log = this.#log;
    let cleanedAt = -1;
    // A log has no segment while it is being reset.
    this.editor.check();
    for (let from = higherOffset(range.from, log.segments[0]!.baseOffset); from < range.to;) {
      this.editor.check();
      const segment = segmentHolding(log.segments, from);
      if (segment === undefined || from >= segment.endOffset) return null;
      const written = this.#written;
      const start = written?.segment === segment && written.next.offset <= from ? written.next : undefined;
      const gap = await log.turns.stable(() => findGap(log, segment, { from, to: range.to, start }));
      this.editor.check(segment);
      if (gap !== null && gap.start.offset < gap.end.offset) return { segment, gap };
      if (gap === null || gap.start.offset === cleanedAt) {
        from = segment.endOffset;
      } else {
        cleanedAt = gap.start.offset;
        await this.#patch({ segment, gap }, []);
      }
    }
    return null;
  }
}
