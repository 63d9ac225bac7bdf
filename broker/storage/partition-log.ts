import { StateFiles } from "./damage/state-files.ts";
import type { LogDamage } from "./damage/log-damage.ts";
import { assert } from "#base/assert.ts";
import {
  type LeaderEpoch,
  NO_EPOCH,
  type Offset,
  type TimestampMs,
  type TopicId,
  plusRecords,
  higherOffset,
  lowerOffset,
} from "#base/ids.ts";
import { describeRanges } from "#base/offset-ranges.ts";
import {
  baseOffsetOf,
  lastOffsetDeltaOf,
  leaderEpochOf,
  stampLogAppendTime,
  stampPosition,
} from "#protocol/records/record-batch.ts";
import type { AbortedTransactions } from "./producers/aborted-transactions.ts";
import { type VerifiedSegment, type VerifyHooks, verifySegment } from "./damage/segment-verification.ts";
import { faultOfRun, type FollowerAppend, placeOf, runEnd } from "./write/follower-run.ts";
import type { EpochEnd } from "./leader-epoch-cache.ts";
import { LogCompaction } from "./compaction/log-compaction.ts";
import type { LogConfig } from "./log-config.ts";
import { LogFolder } from "./log-folder.ts";
import { LogCore, type LogListener } from "./log-core.ts";
import type { LogEnds } from "./log-ends.ts";
import type { LogReader, ReadLimits } from "./read/log-reader.ts";
import { type LoadedLog, type Recovery, recoverLog } from "./recovery/log-recovery.ts";
import { type LogSummary, restoreLog, summaryOf } from "./recovery/log-summary.ts";
import { type FoundOffset, firstTimestampOf, offsetForTimestamp } from "./read/log-times.ts";
import { offsetOfMaxTimestamp } from "./read/max-timestamp.ts";
import type { AppendedBatch } from "./write/log-writer.ts";
import type { OpenOptions } from "./open-options.ts";
import type { AbortedTransaction, ProducerStates } from "./producers/producer-state.ts";
import { closeStateGap, rebuildAborted } from "./producers/state-rebuild.ts";
import { beginningAt } from "./read/record-read.ts";
import { LogTruncation, restartOf } from "./log-truncation.ts";
import { localRetentionEnd, type LocalRetentionOptions } from "./remote/local-retention.ts";
import { localRestartPoint } from "./remote/local-snapshots.ts";
import { clearRemote, dropLocalBelow, setRemote } from "./remote/local-start.ts";
import { LogPrefix } from "./remote/log-prefix.ts";
import type { RemoteState, RestartPoint } from "./remote/remote-state.ts";
import { lowestLogStart } from "./remote/tiers-state.ts";
import { LogRepair } from "./repair/log-repair.ts";
import type { ExpiryOptions } from "./retention/retention.ts";
import { hideExpired } from "./retention/segment-expiry.ts";
import { type Segment, segmentHolding } from "./segment.ts";
import { SegmentRemover } from "./retention/segment-remover.ts";
import { SharedStorage } from "./shared-storage.ts";

const APPENDED: FollowerAppend = { kind: "appended" };

/**
 * One partition's log. Batches are appended in memory immediately, written by group commit, synced on request, and
 * recovered after a crash. Appends are synchronous and never wait. The listener is notified when they may be
 * acknowledged. Nothing may be appended while `truncateTo`, `resetTo`, `restartAt` or `close` runs.
 */
export class PartitionLog {
  readonly topicId: TopicId;
  readonly compaction: LogCompaction;
  readonly #core: LogCore;
  readonly #ends: LogEnds;
  /** Null until retention removes a segment. */
  #remover: SegmentRemover | null = null;
  #repair: LogRepair | null = null;
  #isFirstTimestampKnown: boolean;
  /** Calls of `rest` since the last append. */
  #rests = 0;

  /**
   * Opens or creates a partition's log, recovering it first. Throws TidemarkError LOG_CORRUPT when the directory
   * belongs to another topic, and DISK_FULL or DISK_FAILED when a disk operation fails.
   */
  static async open(options: OpenOptions): Promise<{ log: PartitionLog; recovery: Recovery }> {
    const shared = options.shared ?? new SharedStorage(options.disk);
    const folder = new LogFolder(shared, { path: options.folder, topicId: options.topicId });
    const restored = options.summary === undefined ? null : await restoreLog(folder, options.summary, options);
    const loaded = restored ?? (await recoverLog(folder, options));
    const log = new PartitionLog(options, { folder, loaded });
    if (restored === null) log.#core.assertConsistent();
    const { ranges } = log.damage;
    if (ranges.length > 0) {
      const fields = { folder: folder.path, offsets: describeRanges(ranges), foundBy: "recovery" };
      options.logger.error("replica has damaged records", fields);
    }
    if (log.recoveryPoint < log.logEnd) await log.#core.syncRecovered(loaded);
    return { log, recovery: loaded.recovery };
  }

  private constructor(options: OpenOptions, { folder, loaded }: { folder: LogFolder; loaded: LoadedLog }) {
    this.topicId = options.topicId;
    this.#core = new LogCore(options, { folder, loaded });
    this.#ends = this.#core.ends;
    this.#isFirstTimestampKnown = this.#core.active.isEmpty || this.#core.active.firstTimestampMs !== null;
    this.compaction = new LogCompaction(this.#core, loaded);
  }

  /** Replaces the previous listener. */
  listen(listener: LogListener): void {
    this.#core.listener = listener;
  }

  /** Queues the save of the leader epochs, if recovery has left it. Call it once a failure can be reported. */
  resumeEpochSave(): void {
    this.#core.resumeEpochSave();
  }

  /** The controller has issued the log's leader epochs, so a later recovery must not take them for damage. */
  confirmEpochs(): void {
    this.#core.confirmEpochs();
  }

  /** Relative to the data directory: `<topic>-<partition>`. */
  get folder(): string {
    return this.#core.folder.path;
  }

  get aborted(): AbortedTransactions {
    return this.#core.aborted;
  }

  get damage(): LogDamage {
    return this.#core.damage;
  }

  get repair(): LogRepair {
    this.#repair ??= new LogRepair(this, this.#core);
    return this.#repair;
  }

  get reader(): Pick<LogReader, "readRange" | "batchBytesAt" | "spansSegments"> {
    return this.#core.reader;
  }

  get prefix(): LogPrefix {
    return new LogPrefix(this.#core, this.compaction);
  }

  /** The first offset that readers may request, in either tier. */
  get logStart(): Offset {
    return this.#ends.logStart;
  }

  /**
   * The log start that is safe to checkpoint. Newer records of this log may have replaced hidden records, as in
   * `__consumer_offsets`. The newer records must be synced first, or a crash could lose both.
   */
  get keptStart(): Offset {
    return this.#ends.keptStart;
  }

  /** The first offset that is served from this disk. The records from `logStart` up to it are in the object store. */
  get localStart(): Offset {
    return this.#core.localStart;
  }

  /** Where a copy of the local log starts: the offset of the first local record, hidden or not. ≤ `localStart`. */
  get copyStart(): Offset {
    return this.#core.copyStart;
  }

  /** What the object store has of this log. It never ends above `logEnd`: a truncation shortens it. */
  get remote(): RemoteState | null {
    return this.#core.tiers?.remote ?? null;
  }

  /** Offset of the next record: everything below is appended, in memory at least. */
  get logEnd(): Offset {
    return this.#ends.logEnd;
  }

  /** Everything below is in the page cache: its `write` has returned. */
  get writtenEnd(): Offset {
    return this.#ends.writtenEnd;
  }

  /** Everything below is on disk in its segment: its `fdatasync` has returned. */
  get syncedEnd(): Offset {
    return this.#ends.syncedEnd;
  }

  /** Everything below survives a power loss: it is below `syncedEnd`, or in the write-ahead log. */
  get durableEnd(): Offset {
    return this.#ends.durableEnd;
  }

  /** Everything below may be acked: `writtenEnd`, or `durableEnd` with flush.messages=1. Only truncation lowers it. */
  get ackableEnd(): Offset {
    return this.#ends.ackableEnd;
  }

  /** Everything below is synced together with its index entries, leader epochs and producer state. */
  get recoveryPoint(): Offset {
    return this.#core.persistence.recoveryPoint;
  }

  /** Leader epoch of the newest record; −1 if the log never had a record. */
  get lastEpoch(): LeaderEpoch {
    return this.#ends.logEnd === 0 ? NO_EPOCH : this.#core.epochs.epochAt(plusRecords(this.#ends.logEnd, -1));
  }

  get producers(): ProducerStates {
    return this.#core.producers;
  }

  /** Producer state is incomplete from this offset on, because a replay had to skip a damaged range. */
  get stateGapAt(): Offset | null {
    return this.#core.producers.gap?.at ?? null;
  }

  /** Rebuilds producer state, `.txnindex` files and snapshots after a range was repaired. Safe beside appends. */
  async rebuildState(from: Offset, to: Offset = this.logEnd): Promise<void> {
    await this.#core.turns.run(() => closeStateGap(this.#core));
    await this.#core.turns.runInterruptibly(() => rebuildAborted(this.#core, { from, to }));
    if (!this.#core.isClosed) await this.flush();
  }

  /** No transaction below this offset is open or has its marker at or above `highWatermark`. ≥ `logStart`. */
  lastStableOffset(highWatermark: Offset): Offset {
    const unstable = this.#core.producers.firstUnstable(highWatermark);
    if (unstable < 0 || unstable >= highWatermark) return highWatermark;
    return unstable < this.logStart ? this.logStart : unstable;
  }

  /** See {@link AbortedTransactions.between}. */
  async abortedBetween(from: Offset, to: Offset): Promise<readonly AbortedTransaction[]> {
    return await this.aborted.between(from, to);
  }

  /** Bytes of all local segments. */
  get sizeBytes(): number {
    return this.#core.segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  }

  /** Bytes appended and not yet written. Callers that append without waiting for acks must bound this. */
  get unwrittenBytes(): number {
    return this.#core.tail.unwrittenBytes;
  }

  /** The log has entries in the write-ahead log's long queue, so a leader holds its appends. See LogListener. */
  get isThrottled(): boolean {
    return this.#core.isThrottled;
  }

  /** Oldest first; the last is the active one. */
  get segments(): readonly Segment[] {
    return this.#core.segments;
  }

  /**
   * Verifies every written batch of a segment, adds its gaps to `damage`, removes the ranges that are readable again,
   * and rebuilds its indexes if necessary. Safe beside all other operations. Null if the segment was truncated,
   * replaced or removed meanwhile, if the index rebuild was interrupted, or if the log has closed or failed.
   */
  async verifySegment(segment: Segment, hooks: VerifyHooks = {}): Promise<VerifiedSegment | null> {
    return await verifySegment(this.#core, segment, hooks);
  }

  get segmentCount(): number {
    return this.#core.segments.length;
  }

  /** Applies a new configuration to all later operations. */
  configure(config: LogConfig): void {
    this.#core.configure(config);
  }

  /** Sets the memory limit for caching the newest written batches. 0 while the log has no readers, as on a follower. */
  setTailBytesMax(bytes: number): void {
    this.#core.tail.setBytesMax(bytes);
  }

  /**
   * Appends one validated batch: stamps offset and epoch in place and queues the write. The caller may reuse the memory
   * of a batch under 16 KiB, unless it is in a slab, which the log may lease. The log may keep a larger batch. The
   * caller has checked leadership and producer sequence.
   */
  appendAsLeader(batch: Uint8Array, stamp: { leaderEpoch: LeaderEpoch; nowMs: number }): AppendedBatch {
    this.#beforeAppend();
    assert(stamp.leaderEpoch >= this.#core.epochs.latest, "a leader never appends in an outdated leader epoch");
    const baseOffset = this.#ends.logEnd;
    const lastOffset = plusRecords(baseOffset, lastOffsetDeltaOf(batch, 0));
    stampPosition(batch, 0, { baseOffset, leaderEpoch: stamp.leaderEpoch });
    const isBrokerTime = this.#core.config.timestampType === "LogAppendTime";
    if (isBrokerTime) stampLogAppendTime(batch, 0, stamp.nowMs as TimestampMs);
    const core = this.#core;
    if (core.active.mustRollFor(placeOf(batch, 0), { limits: core.config, nowMs: stamp.nowMs, pendingBytes: 0 })) {
      core.roll();
    }
    core.tail.addOne(batch, core.active);
    this.#noteAppended(batch, stamp.nowMs);
    return { baseOffset, lastOffset, logAppendTimeMs: isBrokerTime ? stamp.nowMs : -1 };
  }

  /**
   * Appends complete batches from the leader; the log may keep their memory. They must continue at `logEnd`, carry
   * offsets and epochs, and have valid CRCs. Either all of `bytes` is appended or nothing.
   */
  appendAsFollower(bytes: Uint8Array): FollowerAppend {
    this.#beforeAppend();
    const fault = faultOfRun(bytes, { logEnd: this.#ends.logEnd, epoch: this.#core.epochs.latest });
    if (fault !== null) return fault;
    const core = this.#core;
    const nowMs = core.clock.now();
    for (let start = 0; start < bytes.length;) {
      const end = runEnd(bytes, { start, segment: core.active, limits: core.config, nowMs });
      if (end > start) {
        const run = end - start === bytes.length ? bytes : bytes.subarray(start, end);
        core.tail.addRun(run, core.active);
        this.#noteAppended(run, nowMs);
      }
      if (end < bytes.length) core.roll();
      start = end;
    }
    return APPENDED;
  }

  /** Updates epochs, indexes and producer state for batches that were added to the tail, and starts their write. */
  #noteAppended(bytes: Uint8Array, nowMs: number): void {
    const { active, epochs, producers, aborted, config, writer } = this.#core;
    for (let at = 0; at < bytes.length;) {
      const place = placeOf(bytes, at);
      const epoch = leaderEpochOf(bytes, at);
      epochs.assign(epoch, baseOffsetOf(bytes, at));
      assert(epoch === epochs.latest, "no batch of an outdated leader epoch is appended");
      active.note(place, config.indexIntervalBytes);
      aborted.note(active, producers.update(bytes, at, { lastOffset: place.lastOffset, nowMs }));
      at += place.sizeBytes;
    }
    this.#ends.appended(active.endOffset);
    this.#rests = 0;
    writer.kick();
  }

  #beforeAppend(): void {
    assert(
      !this.#core.isClosed && !this.#core.turns.isCutting,
      "a log is appended to only while it is open and not being truncated",
    );
    assert(this.#core.active.endOffset === this.#ends.logEnd, "an append continues the active segment");
    if (this.#isFirstTimestampKnown) return;
    this.#isFirstTimestampKnown = true;
    const { active } = this.#core;
    firstTimestampOf(this.#core, active)
      .then((timestampMs) => (active.firstTimestampMs ??= timestampMs))
      .catch((error: unknown) => this.#core.fail(error));
  }

  /** Records that leader epoch `epoch` starts at the log end, unless it has already started. */
  startEpoch(epoch: LeaderEpoch): void {
    this.#core.epochs.assign(epoch, this.#ends.logEnd);
  }

  /**
   * Removes the epochs that have no record. A leader calls this when it becomes a follower: the next leader may have
   * records of an older epoch at those offsets.
   */
  forgetEmptyEpochs(): void {
    this.#core.epochs.truncateFromEnd(this.#ends.logEnd);
  }

  /** The result of OffsetForLeaderEpoch: the greatest epoch ≤ `epoch` and its end; (−1, −1) when unknown. */
  endOffsetFor(epoch: LeaderEpoch): EpochEnd {
    const logStart = lowerOffset(this.copyStart, this.logStart);
    return this.#core.epochs.endOffsetFor(epoch, { logStart, logEnd: this.#ends.logEnd });
  }

  /** The start offset of `epoch`; null when it is not known. */
  epochStart(epoch: LeaderEpoch): Offset | null {
    return this.#core.epochs.startOf(epoch);
  }

  /** Epoch of the record at `offset`; −1 when unknown. */
  epochAt(offset: Offset): LeaderEpoch {
    return this.#core.epochs.epochAt(offset);
  }

  /**
   * Reads complete batches below `endOffset` from memory, at least one however large. The first batch contains `from`,
   * or starts there if it has no records. Empty when `from` ≥ `endOffset` or `from` < `copyStart`; null when `from` is
   * not in memory.
   */
  readTail(from: Offset, options: ReadLimits): Uint8Array[] | null {
    if (from < this.copyStart) return [];
    const views = this.#core.tail.read(from, options);
    return views === null ? null : beginningAt(views, from);
  }

  /**
   * Like `readTail`, but falls back to disk. A disk read covers up to 1 MiB of one segment, and stops at a damaged
   * batch.
   * @throws TidemarkError LOG_CORRUPT if `from` is damaged; `damage` then has the range
   */
  async read(from: Offset, options: ReadLimits): Promise<Uint8Array[]> {
    const inMemory = this.readTail(from, options);
    if (inMemory !== null) return inMemory;
    return await this.#core.turns.stable(async () => {
      const segment = segmentHolding(this.#core.segments, from);
      if (from < this.copyStart || from >= this.logEnd || segment === undefined) return [];
      return beginningAt(await this.#core.reader.read(segment, from, options), from);
    });
  }

  /**
   * Removes every record at and above `offset`. A batch that straddles `offset` is removed entirely, so `logEnd` may be
   * lower afterwards. Leader epochs, indexes and producer state are rolled back too. If compaction has removed records
   * that the truncated records had superseded, the rest of the log is unreliable, and the log is emptied.
   * A tiered log keeps its log start, also if it is truncated below `copyStart`; it then knows no producers.
   */
  async truncateTo(offset: Offset): Promise<void> {
    await this.#cut((truncation) => truncation.truncateTo(offset));
  }

  /**
   * Empties the log in both tiers: `offset` is the log start and the next record, and `remote` is null. A crash leaves
   * either the old log or the empty log at `offset`.
   */
  async resetTo(offset: Offset): Promise<void> {
    await this.#cut((truncation) => truncation.resetTo(offset));
  }

  /**
   * Replaces the log with an empty local log that continues the object store at `point.offset`. A crash leaves either
   * the old log or the new one, whatever the checkpoint says. An invalid point throws BAD_INPUT before any change.
   */
  async restartAt(point: RestartPoint): Promise<void> {
    const restart = restartOf(point);
    await this.#cut((truncation) => truncation.restart(restart));
  }

  /** Runs `work` while nothing is written, synced or flushed. An error fails the log before other work sees it. */
  async #cut(work: (truncation: LogTruncation) => Promise<void>): Promise<void> {
    const core = this.#core;
    assert(!core.isClosed, "a log is truncated only while it is open");
    this.compaction.cutBegins();
    const run = async (): Promise<void> => {
      await core.orFail(() => work(new LogTruncation(core, this.compaction)));
      core.assertConsistent();
    };
    await core.turns.cut(() => core.idle(), run).finally(() => core.syncIfDue());
  }

  /**
   * Stores the summary of a confirmed manifest, and moves the local log start to its `cleanedEnd`. False, without a
   * change, if it ends above the log end or in another leader epoch than the log has there, has a lower tiering epoch,
   * or lacks an offset between the log start and the local log start. Any disk error but a full disk fails the log.
   */
  setRemote(state: RemoteState): Promise<boolean> {
    return setRemote(this.#core, state, this.compaction);
  }

  /**
   * Forgets the object store. The caller has moved the log start to the local log start, and has checkpointed it. If
   * the local log start has risen since, nothing changes, and the caller repeats both steps.
   */
  clearRemote(): Promise<void> {
    return clearRemote(this.#core);
  }

  /**
   * Moves the local log start up to `offset`, but not above `remote.endOffset`, and deletes the segments below it at
   * once. It also moves past what the log cleaner has compacted. Any disk error but a full disk fails the log.
   */
  dropLocalBelow(offset: Offset): Promise<void> {
    return dropLocalBelow(this.#core, offset, this.compaction);
  }

  /**
   * Where `local.retention.*` and the uploads let the local log start: at least `localStart` and `remote.cleanedEnd`.
   * Rolls an active segment that has expired, so that it is uploaded and can be dropped.
   */
  localRetentionEnd(options: LocalRetentionOptions): Promise<Offset> {
    return localRetentionEnd(this.#core, options);
  }

  /** The lowest point from which another replica can copy this log without the store; null if there is none. */
  localRestartPoint(): Promise<RestartPoint | null> {
    return localRestartPoint(this.#core);
  }

  /** Hides records below `offset` from readers; retention removes them. Never moves back or beyond `logEnd`. */
  advanceLogStart(offset: Offset): void {
    this.#ends.hideBelow(offset);
  }

  /** Lowers a log start that came from a damaged checkpoint, but not below the first record of either tier. */
  correctLogStart(offset: Offset): void {
    this.#ends.showFrom(higherOffset(offset, lowerOffset(lowestLogStart(this.#core), this.logStart)));
  }

  /** The first record from `localStart` on whose timestamp is at least `timestampMs`, or null. Throws LOG_CORRUPT. */
  async offsetForTimestamp(timestampMs: TimestampMs): Promise<FoundOffset | null> {
    await this.#core.whenWritten(this.#ends.logEnd);
    return await this.#core.turns.stable(() =>
      offsetForTimestamp(this.#core, { target: timestampMs, from: this.localStart }),
    );
  }

  /** The first record with the max timestamp in [`localStart`, `to`); null when there is none. Throws LOG_CORRUPT. */
  async offsetOfMaxTimestamp(to: Offset = this.logEnd): Promise<FoundOffset | null> {
    await this.#core.whenWritten(this.#ends.logEnd);
    return await this.#core.turns.stable(() => offsetOfMaxTimestamp(this.#core, { from: this.localStart, to }));
  }

  /**
   * Moves the log start past the segments that have expired by retention.ms, retention.bytes or `deletedEnd` (default:
   * the log start). Resolves to their end, or null if there are none. `keptStart` and `recoveryPoint` are then ≥ it.
   */
  async expireSegments(options: ExpiryOptions): Promise<Offset | null> {
    if (options.producerIdExpirationMs !== undefined) {
      this.#core.producers.expire({ nowMs: options.nowMs, expirationMs: options.producerIdExpirationMs });
    }
    const end = await this.#core.turns.runInterruptibly(() => hideExpired(this.#core, options));
    // Recovery rebuilds leader epochs and producer state from the records above the checkpointed recovery point.
    if (end !== null && (this.keptStart < end || this.recoveryPoint < end)) await this.flush();
    return end;
  }

  /** Removes the segments that end at or below `end`, which is stored as the log start. Resolves to their count. */
  async removeSegmentsBelow(end: Offset): Promise<number> {
    this.#remover ??= new SegmentRemover(this.#core);
    const remover = this.#remover;
    return await this.#core.turns.run(() => remover.removeBelow(lowerOffset(end, this.logStart)));
  }

  /** Raises `durableEnd` to the current `writtenEnd`. False if the log fails, closes or is truncated first. */
  sync({ delaysCommits = false }: { delaysCommits?: boolean } = {}): Promise<boolean> {
    const core = this.#core;
    const sync = core.makeDurable(this.writtenEnd);
    return delaysCommits ? core.folder.shared.diskWaits.measure(core.clock, sync) : sync;
  }

  /** Syncs everything appended so far, and advances the recovery point to it. Rejects when the disk has failed. */
  async flush(): Promise<void> {
    await this.#core.flush();
  }

  /**
   * Call at regular intervals. A log without an append during a full interval releases its memory. Returns the number
   * of such intervals since the last append.
   */
  rest(): number {
    if (this.#rests > 0) this.#core.tail.dropWritten();
    return this.#rests++;
  }

  /** A flush would have nothing to do. */
  get isFlushed(): boolean {
    return this.#core.isFlushed;
  }

  get stateFiles(): StateFiles {
    return new StateFiles(this.#core, this.compaction);
  }

  get isClosed(): boolean {
    return this.#core.isClosed;
  }

  get hasFailed(): boolean {
    return this.#core.failure !== null;
  }

  /** Marks the log as failed: nothing more is synced or considered synced. */
  fail(error: unknown): void {
    this.#core.fail(error);
  }

  /** Flushes and closes the log. `isDoomed`: its directory is about to be removed, so nothing is synced. */
  async close({ isDoomed = false } = {}): Promise<void> {
    if (this.#core.isClosed) return;
    this.#remover?.stop();
    await this.#core.close({ isDoomed });
  }

  /** The summary with which the next process opens this closed log. Null if that process must read the directory. */
  async summary(): Promise<LogSummary | null> {
    const { isClosed, failure, folder, segments, epochs, epochFiles, producers, persistence, tiers } = this.#core;
    if (!isClosed || failure !== null || !this.isFlushed) return null;
    if (producers.gap !== null || this.damage.ranges.length > 0) return null;
    const { supersededEnd } = this.compaction;
    const { snapshots } = persistence;
    const stored = { checkpointedEpochs: epochFiles.checkpointed, snapshots, supersededEnd, tiers };
    return await summaryOf(folder, { segments, epochs, producers, ...stored });
  }
}
