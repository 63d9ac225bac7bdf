import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { type Offset, FIRST_OFFSET, higherOffset } from "#base/ids.ts";
import type { SipKey } from "#base/sip-hash.ts";
import type { Compactor, RewriteResult, SourceSegment } from "#ports/compactor.ts";
import { cleanableCount, dirtyRatio, groupSegments, type PlannedSegment } from "./compaction-plan.ts";
import type { AbortedTransactions } from "../producers/aborted-transactions.ts";
import { hasCompactionDeadline, type LogConfig } from "../log-config.ts";
import { firstTimestampOf, maxTimestampOf, modifiedMsOf, type TimedLog } from "../read/log-times.ts";
import type { LogTurns } from "../log-turns.ts";
import type { ProducerStates } from "../producers/producer-state.ts";
import { packAborted } from "./run-transactions.ts";
import { createSegment } from "../recovery/log-files.ts";
import { rollIfRoom } from "../remote/spare-room.ts";
import { Segment, segmentHolding } from "../segment.ts";

/** What compaction asks of the log that it works on. */
export interface CompactedLog extends TimedLog {
  readonly turns: LogTurns;
  readonly config: LogConfig;
  readonly producers: ProducerStates;
  readonly aborted: AbortedTransactions;
  readonly active: Segment;
  readonly failure: unknown;
  /** Syncs everything appended by now. */
  flush(): Promise<void>;
  roll(): void;
  /** `next` is in the place of `sources` now. */
  replaced(sources: readonly Segment[], next: Segment): void;
  /** Records the damaged ranges of a segment. */
  verify(segment: Segment): Promise<unknown>;
}

/** How much a log is in need of compaction. */
export interface Dirtiness {
  /** Which part of what could be compacted never was: 0 to 1. */
  readonly ratio: number;
  /** Something has waited longer than `max.compaction.lag.ms`. */
  readonly isOverdue: boolean;
}

export interface CompactionRequest {
  /** Nothing at or above it is touched: it is not committed, or a transaction there may still be aborted. */
  readonly lastStableOffset: Offset;
  readonly nowMs: number;
  readonly keyBytesMax: number;
  readonly hashKey: SipKey;
  readonly bytesPerSecond: number;
}

/**
 * What a run did. `overtaken`: the log was cut, closed, found damaged or lost segments meanwhile, and the rest was
 * dropped.
 */
export interface CompactionRun {
  readonly outcome: "done" | "overtaken";
  readonly readBytes: number;
  /** Of rewritten segments: what they had and what they have. */
  readonly bytesBefore: number;
  readonly bytesAfter: number;
}

interface Planned extends PlannedSegment {
  readonly segment: Segment;
}

/** The compaction of one log: what of it is clean, what must be, and how rewritten segments take their place. */
export class LogCompaction {
  readonly #log: CompactedLog;
  #cleanedEnd: Offset;
  #supersededEnd: Offset;
  #cuts = 0;
  #rewrites = 0;
  #runningSinceMs: number | null = null;
  /** When `rollIfOverdue` last rolled, by the monotonic clock. */
  #rolledMs: number | null = null;

  constructor(log: CompactedLog, found: { readonly cleanedEnd: Offset; readonly supersededEnd: Offset }) {
    this.#log = log;
    this.#cleanedEnd = found.cleanedEnd;
    this.#supersededEnd = found.supersededEnd;
  }

  /** Below, each key's superseded records are gone, as far as newer ones stand below, too. */
  get cleanedEnd(): Offset {
    return this.#cleanedEnd;
  }

  /** Records below took the place of others that are gone: a log that has lost any of them has lost both. */
  get supersededEnd(): Offset {
    return this.#supersededEnd;
  }

  /** The log ends below records that have taken the place of others: of some keys it has neither. */
  get hasHole(): boolean {
    return this.#log.segments.at(-1)!.endOffset < this.#supersededEnd;
  }

  /** Some records of closed segments were never compacted. */
  get isDirty(): boolean {
    const { segments } = this.#log;
    return segments.length > 1 && segments.at(-1)!.baseOffset > this.#cleanedEnd;
  }

  /** How often `cutBegins` was called. */
  get cuts(): number {
    return this.#cuts;
  }

  /** Grows before each rewritten segment replaces its sources. */
  get rewrites(): number {
    return this.#rewrites;
  }

  /** The time from which the run in progress counts `delete.retention.ms`. Null between runs. */
  get runningSinceMs(): number | null {
    return this.#runningSinceMs;
  }

  /** The log is being cut: a run under way is worthless. */
  cutBegins(): void {
    this.#cuts++;
  }

  /** The log ends at `end` now, the records before it as they were. */
  cutTo(end: Offset): void {
    if (end < this.#cleanedEnd) this.#cleanedEnd = end;
  }

  /** Every record is gone, for good. */
  async emptied(): Promise<void> {
    this.#cleanedEnd = FIRST_OFFSET;
    if (this.#supersededEnd === 0) return;
    this.#supersededEnd = FIRST_OFFSET;
    await this.#log.folder.removeSuperseded();
  }

  /**
   * Rolls the active segment once its first record has waited for `max.compaction.lag.ms`, because only closed segments
   * are compacted. Source: KIP-354.
   */
  async rollIfOverdue({ lastStableOffset, nowMs }: { lastStableOffset: Offset; nowMs: number }): Promise<void> {
    const log = this.#log;
    const active = log.segments.at(-1);
    // While compaction cannot reach the active segment, rolls would only add small files.
    if (active === undefined || isDamaged(log)) return;
    if (lastStableOffset <= higherOffset(active.baseOffset, this.#cleanedEnd)) return;
    // A producer that sends old timestamps must not cause a compaction in every round of the cleaner.
    if (this.#rolledMs !== null && log.clock.monotonic() - this.#rolledMs < log.config.maxCompactionLagMs) return;
    const isActive = (): boolean => !log.isClosed && log.segments.at(-1) === active;
    if (!(await log.turns.runInterruptibly(async () => isActive() && (await this.#isOverdue(active, nowMs))))) return;
    await rollIfRoom(log, isActive);
    if (isActive()) return;
    this.#rolledMs = log.clock.monotonic();
    // A broker may have thousands of overdue logs, whose flushes must not all run at once.
    await log.turns.idle();
  }

  /** Null when nothing that could be compacted is dirty. Throws LOG_CORRUPT. */
  async dirtiness(now: { lastStableOffset: Offset; nowMs: number }): Promise<Dirtiness | null> {
    const log = this.#log;
    // In its turn: segments that are looked at stay where they are. During a truncation a run would end without I/O,
    // and the cleaner's retries would keep the event loop from finishing the write that the truncation waits for.
    return await log.turns.runInterruptibly(async () =>
      log.isClosed || log.turns.isCutting || isDamaged(log) ? null : await this.#dirtinessNow(now),
    );
  }

  async #dirtinessNow(now: { lastStableOffset: Offset; nowMs: number }): Promise<Dirtiness | null> {
    const cleanable = await this.#cleanable(now);
    const ratio = dirtyRatio(cleanable, this.#cleanedEnd);
    if (ratio === 0) return null;
    const oldest = cleanable.find(({ endOffset, sizeBytes }) => endOffset > this.#cleanedEnd && sizeBytes > 0);
    return { ratio, isOverdue: oldest !== undefined && (await this.#isOverdue(oldest.segment, now.nowMs)) };
  }

  /** Runs in a turn of the log. */
  async #isOverdue(segment: Segment, nowMs: number): Promise<boolean> {
    if (!hasCompactionDeadline(this.#log.config) || segment.writtenBytes === 0) return false;
    if (segment.dirtySinceMs === null) {
      // Timestamps may be missing or lie in the future, but no record was appended after the file's last write.
      const writtenMs = Math.min((await modifiedMsOf(this.#log, segment)) ?? nowMs, nowMs);
      const timestampMs = await this.#oldestTimestamp(segment);
      segment.dirtySinceMs = timestampMs < 0 ? writtenMs : Math.min(timestampMs, writtenMs);
    }
    return nowMs - segment.dirtySinceMs > this.#log.config.maxCompactionLagMs;
  }

  /** That of the first batch; where it has none, as one that was emptied, of the newest. −1: of no batch. */
  async #oldestTimestamp(segment: Segment): Promise<number> {
    const firstMs = (await firstTimestampOf(this.#log, segment)) ?? -1;
    return firstMs >= 0 ? firstMs : (await maxTimestampOf(this.#log, segment)).timestampMs;
  }

  /** The closed segments that may be compacted now. */
  async #cleanable(now: { lastStableOffset: Offset; nowMs: number }): Promise<Planned[]> {
    const { minCompactionLagMs: minLagMs } = this.#log.config;
    const closed: Planned[] = [];
    if (this.#log.isClosed) return closed;
    for (const segment of this.#log.segments.slice(0, -1)) {
      const maxTimestampMs = minLagMs === 0 ? -1 : (await maxTimestampOf(this.#log, segment)).timestampMs;
      const { baseOffset, endOffset, sizeBytes } = segment;
      closed.push({ baseOffset, endOffset, sizeBytes, maxTimestampMs, segment });
    }
    return closed.slice(0, cleanableCount(closed, { ...now, minLagMs }));
  }

  /**
   * Compacts what may be compacted. Damage is recorded in the log, and ends the run. Throws DISK_FULL or DISK_FAILED
   * when files cannot be written, BAD_INPUT when there is no memory for the keys of one batch; the log is then as it
   * was, or some segments are clean already.
   */
  async run(compactor: Compactor, request: CompactionRequest): Promise<CompactionRun> {
    const run = new Run(this.#log, { compactor, request, isOvertaken: this.#overtaking() });
    this.#runningSinceMs = request.nowMs;
    try {
      const cleanable = await this.#log.turns.runInterruptibly(() => this.#cleanable(request));
      // A truncation that began before this run may get its turn only now.
      if (cleanable === null || this.#log.turns.isCutting) return { ...run.result(), outcome: "overtaken" };
      // What supersedes is on the platter before what it supersedes goes.
      await this.#log.flush();
      const keysEnd = await run.findKeys(cleanable, this.#cleanedEnd);
      const covered = cleanable.filter(({ baseOffset }) => baseOffset < keysEnd);
      for (const group of groupSegments(covered, this.#log.config.segmentBytes)) {
        await run.rewrite(group, async () => await this.announce(keysEnd));
      }
      if (!run.isOvertaken()) this.#cleanedEnd = keysEnd;
    } catch (error) {
      if (isTidemarkError(error) && (error.code === "LOG_CORRUPT" || error.code === "DISK_FAILED"))
        await run.findDamage();
      // Files that go while they are read are no failure when it is known why they went.
      if (!run.isOvertaken()) throw error;
    } finally {
      this.#runningSinceMs = null;
      compactor.release();
    }
    return run.result();
  }

  #overtaking(): () => boolean {
    const cuts = this.#cuts;
    return () => cuts !== this.#cuts || this.#log.isClosed || isDamaged(this.#log);
  }

  /** Raises `supersededEnd` durably. Runs in a turn of the log, after everything below `end` was synced. */
  async announce(end: Offset): Promise<void> {
    this.#rewrites++;
    if (end <= this.#supersededEnd) return;
    await this.#log.folder.writeSuperseded(end);
    this.#supersededEnd = end;
  }
}

/**
 * No part of a damaged log is compacted: repair could restore a record whose tombstone was removed, and a damaged
 * range may hide the end of a transaction.
 */
const isDamaged = ({ damage, producers }: CompactedLog): boolean => damage.ranges.length > 0 || producers.gap !== null;

function sourcesOf({ epochs }: CompactedLog, segments: readonly PlannedSegment[]): SourceSegment[] {
  const all = epochs.entries();
  return segments.map(({ baseOffset, endOffset, sizeBytes }) => {
    const firstEpoch = epochs.epochAt(baseOffset);
    const own = all.filter(([epoch, start]) => epoch >= firstEpoch && start < endOffset);
    return { baseOffset, endOffset, sizeBytes, epochs: own };
  });
}

/** One run over one log. */
class Run {
  readonly #log: CompactedLog;
  readonly #compactor: Compactor;
  readonly #request: CompactionRequest;
  readonly #isCut: () => boolean;
  /** Segments that are still to be looked at or rewritten: should one go meanwhile, the plan is no good any more. */
  readonly #left = new Set<Segment>();
  /** The segments that the compactor was last asked to read. */
  #reading: readonly Planned[] = [];
  #readBytes = 0;
  #bytesBefore = 0;
  #bytesAfter = 0;

  constructor(log: CompactedLog, by: { compactor: Compactor; request: CompactionRequest; isOvertaken: () => boolean }) {
    this.#log = log;
    this.#compactor = by.compactor;
    this.#request = by.request;
    this.#isCut = by.isOvertaken;
  }

  isOvertaken(): boolean {
    if (this.#isCut()) return true;
    const current = new Set(this.#log.segments);
    return [...this.#left].some((segment) => !current.has(segment));
  }

  result(): CompactionRun {
    const outcome = this.isOvertaken() ? "overtaken" : "done";
    return { outcome, readBytes: this.#readBytes, bytesBefore: this.#bytesBefore, bytesAfter: this.#bytesAfter };
  }

  /** After the compactor has failed: it cannot tell which offsets are damaged. */
  async findDamage(): Promise<void> {
    for (const { segment } of this.#reading) if (!this.isOvertaken()) await this.#log.verify(segment);
  }

  /** Resolves to the offset below which the newest record of each key is known. */
  async findKeys(cleanable: readonly Planned[], from: Offset): Promise<Offset> {
    const { keyBytesMax, hashKey, bytesPerSecond } = this.#request;
    for (const { segment } of cleanable) this.#left.add(segment);
    const dirty = cleanable.filter(({ endOffset }) => endOffset > from);
    const [first, last] = [cleanable[0], cleanable.at(-1)];
    const aborted = first === undefined ? [] : await this.#log.aborted.between(first.baseOffset, last!.endOffset);
    if (this.isOvertaken()) return from;
    this.#reading = dirty;
    const found = await this.#compactor.findKeys({
      folder: this.#log.folder.path,
      sources: sourcesOf(this.#log, dirty),
      from,
      keyBytesMax,
      hashKey,
      bytesPerSecond,
      aborted: packAborted(aborted),
    });
    this.#readBytes += found.readBytes;
    if (dirty.length > 0 && found.endOffset <= from) {
      throw new TidemarkError(
        "BAD_INPUT",
        `the batch at offset ${from} has more keys than fit in log.cleaner.dedupe.buffer.size; increase it`,
      );
    }
    return found.endOffset;
  }

  /** Writes a group of segments anew and puts it in their place; `announce` before that can no longer be undone. */
  async rewrite(group: readonly Planned[], announce: () => Promise<void>): Promise<void> {
    if (this.isOvertaken()) return;
    const { deleteRetentionMs, keepsTombstones, indexIntervalBytes } = this.#log.config;
    this.#reading = group;
    const result = await this.#compactor.rewrite({
      folder: this.#log.folder.path,
      sources: sourcesOf(this.#log, group),
      nowMs: this.#request.nowMs,
      deleteRetentionMs,
      keepsTombstones,
      indexIntervalBytes,
      rememberedOfProducers: this.#log.producers.oldestOffsets(),
    });
    this.#readBytes += result.readBytes;
    const sources = group.map(({ segment }) => segment);
    if (result.kind === "same") return this.#done(sources);
    const { folder, turns } = this.#log;
    const { baseOffset } = sources[0]!;
    await turns.run(async () => {
      if (this.isOvertaken()) return await folder.removeCleaned(baseOffset);
      try {
        // An empty active segment may have no file yet. Recovery would then take the rewritten segment for it.
        const next = segmentHolding(this.#log.segments, sources.at(-1)!.endOffset)!;
        if (!next.isOnDisk) await createSegment(folder, next);
        await announce();
      } catch (error) {
        await folder.removeCleaned(baseOffset);
        throw error;
      }
      await this.#swap(sources, result);
      await this.#log.indexes.store();
      this.#done(sources);
    });
  }

  #done(sources: readonly Segment[]): void {
    for (const segment of sources) this.#left.delete(segment);
  }

  async #swap(sources: readonly Segment[], result: Extract<RewriteResult, { kind: "rewritten" }>): Promise<void> {
    const { folder, turns } = this.#log;
    try {
      await turns.swap(async () => {
        await folder.swapIn(sources[0]!.baseOffset, sources);
        this.#log.replaced(sources, this.#segmentOf(sources, result));
      });
    } catch (error) {
      this.#log.fail(error);
      throw error;
    }
    this.#bytesBefore += sources.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.#bytesAfter += result.sizeBytes;
  }

  #segmentOf(sources: readonly Segment[], result: Extract<RewriteResult, { kind: "rewritten" }>) {
    const { shared, path } = this.#log.folder;
    const segment = new Segment(shared, {
      folder: path,
      baseOffset: sources[0]!.baseOffset,
      endOffset: sources.at(-1)!.endOffset,
      isNew: false,
      nowMs: this.#request.nowMs,
    });
    segment.found(result.sizeBytes);
    segment.surplusBytes = 0;
    segment.maxTimestamp = result.maxTimestamp;
    // A run whose key map was full leaves the rest of its last segment dirty.
    segment.dirtySinceMs = sources.at(-1)!.dirtySinceMs;
    segment.offsetIndex.file.found(...result.offsetIndex);
    segment.timeIndex.file.found(...result.timeIndex);
    segment.indexState = "verified";
    // The records of aborted transactions are gone, so there is no `.txnindex`.
    segment.abortedState = "verified";
    return segment;
  }
}
