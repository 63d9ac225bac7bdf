import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { DONE } from "#base/empty.ts";
import { isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { AbortedTransactions } from "./producers/aborted-transactions.ts";
import type { CompactedLog } from "./compaction/log-compaction.ts";
import { LogDamage } from "./damage/log-damage.ts";
import { verifySegment } from "./damage/segment-verification.ts";
import { SegmentIndexes } from "./indexes/segment-indexes.ts";
import type { WalSegment } from "./wal/commit-format.ts";
import { type LinkedLog, WalLink } from "./wal/wal-link.ts";
import { EpochFiles } from "./write/epoch-files.ts";
import { InheritedTail } from "./write/inherited-tail.ts";
import type { LeaderEpochCache } from "./leader-epoch-cache.ts";
import { type LogConfig, mustSync } from "./log-config.ts";
import { LogEnds } from "./log-ends.ts";
import type { LogFolder } from "./log-folder.ts";
import { LogPersistence } from "./write/log-persistence.ts";
import { LogReader } from "./read/log-reader.ts";
import type { LoadedLog } from "./recovery/log-recovery.ts";
import { removeUnconfirmed } from "./recovery/unconfirmed-tail.ts";
import { LogSyncer, type SyncedLog, syncSegment } from "./write/log-syncer.ts";
import { LogTurns } from "./log-turns.ts";
import { LogWriter, type WrittenLog } from "./write/log-writer.ts";
import { OffsetWaiters } from "./offset-waiters.ts";
import type { OpenOptions } from "./open-options.ts";
import { encodeSnapshot } from "./producers/producer-snapshot.ts";
import type { ProducerStates } from "./producers/producer-state.ts";
import { canCloseStateGap, closeStateGap } from "./producers/state-rebuild.ts";
import type { Tiers } from "./remote/tiers-state.ts";
import type { Segment } from "./segment.ts";
import { isSyncLimited, SyncSchedule } from "./write/sync-schedule.ts";
import { Tail, TAIL_BYTES_MAX, type TailWrite } from "./write/tail.ts";
import { unlessFull } from "./files/unless-full.ts";

/** Hears what becomes of the records that were appended to a log. */
export interface LogListener {
  /** `ackableEnd` rose. */
  onAckable?(): void;
  /** `isThrottled` may have ended, although `ackableEnd` has not risen. */
  onThrottleEnd?(): void;
  /** `damage.ranges` changed. */
  onDamageChange?(): void;
  /** A write or fsync failed, so the page cache may differ from the disk. Called once. */
  onLogFailure?(error: unknown): void;
}

/**
 * What the parts of one log share, and the way of its records from memory to the platter. A broker has thousands of
 * logs. So the parts get this one object in the place of callbacks, and those that few logs need are made at first use.
 */
export class LogCore implements WrittenLog, SyncedLog, CompactedLog, LinkedLog {
  readonly folder: LogFolder;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly damage: LogDamage;
  readonly tail: Tail;
  readonly epochs: LeaderEpochCache;
  readonly epochFiles: EpochFiles;
  readonly ends: LogEnds;
  readonly persistence: LogPersistence;
  readonly aborted: AbortedTransactions;
  readonly indexes: SegmentIndexes;
  readonly turns: LogTurns = new LogTurns(this);
  readonly reader: LogReader = new LogReader(this);
  readonly writer: LogWriter = new LogWriter(this);
  listener: LogListener | null = null;
  config: LogConfig;
  producers: ProducerStates;
  /** Null unless the object store has a part of the log. Changes only in a turn of the log. */
  tiers: Tiers | null;
  isClosed = false;
  /** What has broken the log; null while nothing has. */
  failure: unknown = null;
  #segments!: Segment[];
  /** Null if there is none, or it was written again. */
  #inherited: InheritedTail | null = null;
  #syncer: LogSyncer | null = null;
  /** Null until the log first uses the write-ahead log. */
  #wal: WalLink | null = null;
  #schedule: SyncSchedule | null = null;
  #writtenWaiters: OffsetWaiters | null = null;
  #isEpochSaveQueued = false;
  #mustResumeEpochSave = false;
  #hasUnconfirmed: boolean;
  /** The background save of the leader epochs, once it has left the queue. Never rejects. */
  #epochSave: Promise<unknown> | null = null;

  constructor(options: OpenOptions, { folder, loaded }: { folder: LogFolder; loaded: LoadedLog }) {
    this.folder = folder;
    this.#hasUnconfirmed = loaded.hasUnconfirmed === true;
    this.clock = options.clock;
    this.logger = options.logger;
    this.damage = new LogDamage(this, loaded.damaged);
    this.config = options.config;
    // The copy has no spare room. An array that was pushed to has room for sixteen more.
    this.segments = loaded.segments.slice();
    this.tiers = loaded.tiers;
    this.epochs = loaded.epochs;
    this.producers = loaded.producers;
    const recordedEnd = options.checkpoint?.syncedEnd ?? FIRST_OFFSET;
    this.ends = new LogEnds({
      logStart: loaded.logStart,
      logEnd: this.active.endOffset,
      syncedEnd: higherOffset(loaded.recoveryPoint, lowerOffset(recordedEnd, this.active.endOffset)),
      mustSync: mustSync(this.config),
    });
    this.epochFiles = new EpochFiles(this, loaded);
    this.persistence = new LogPersistence(folder, this.epochFiles, loaded);
    this.tail = new Tail(folder.shared.tails, options.tailBytesMax ?? TAIL_BYTES_MAX);
    this.indexes = new SegmentIndexes(this, loaded);
    this.aborted = new AbortedTransactions(this, this.ends.logEnd);
    if (this.ends.syncedEnd === this.ends.logEnd) return;
    folder.shared.backgroundSync.onWritten(this, this.clock);
    if (!loaded.isRewritten) this.#inherited = new InheritedTail(this);
  }

  /** Oldest first; the last is the active one. */
  get segments(): Segment[] {
    return this.#segments;
  }

  set segments(segments: Segment[]) {
    assert(segments.length > 0, "a log has an active segment");
    for (let at = 1; at < segments.length; at++) {
      assert(segments[at]!.baseOffset === segments[at - 1]!.endOffset, "a segment starts where the previous one ends");
    }
    this.#segments = segments;
  }

  /** After a recovery or a truncation, which move the end of every part of the log. */
  assertConsistent(): void {
    const { logEnd, syncedEnd } = this.ends;
    assert(this.active.endOffset === logEnd, "the active segment ends at the log end");
    assert(this.localStart <= logEnd, "the local log start does not exceed the log end");
    assert((this.tiers?.remote.endOffset ?? 0) <= logEnd, "the remote log does not end above the log end");
    assert(this.persistence.recoveryPoint <= syncedEnd, "the recovery point does not exceed the synced end");
    assert(this.epochs.epochAt(logEnd) === this.epochs.latest, "no leader epoch starts above the log end");
    assert((this.persistence.snapshots.at(-1) ?? 0) <= logEnd, "no producer snapshot is above the log end");
  }

  get active(): Segment {
    return this.segments.at(-1)!;
  }

  /** See PartitionLog.localStart. */
  get localStart(): Offset {
    return this.tiers === null ? this.ends.logStart : higherOffset(this.tiers.localStart, this.ends.logStart);
  }

  /** See PartitionLog.copyStart. */
  get copyStart(): Offset {
    // A log has no segment while it is being reset.
    const first = lowerOffset(this.segments[0]?.baseOffset ?? this.localStart, this.localStart);
    return higherOffset(first, this.tiers?.copyStart ?? FIRST_OFFSET);
  }

  /** Aborts with a marker at or above this offset may be missing from `.txnindex`: producer state has a gap. */
  get abortedEnd(): number {
    return this.producers.gap?.abortedEnd ?? Number.POSITIVE_INFINITY;
  }

  configure(config: LogConfig): void {
    if (config === this.config) return;
    this.config = config;
    this.#raiseAckable();
    this.syncIfDue();
  }

  /** Leaves the active segment and begins one at the log's end. Its sync follows behind. */
  roll(): void {
    this.active.seal();
    this.segments.push(this.folder.newSegment(this.ends.logEnd, this.clock.now()));
    this.later(this.#flushOfNow());
  }

  /** Runs work on the log's files when its turn comes. If it fails, the log does. */
  later(work: () => Promise<void>): void {
    this.turns.run(work).catch((error: unknown) => this.fail(error));
  }

  onRangesChange(): void {
    if (this.producers.gap === null) return;
    this.later(async () => {
      if (canCloseStateGap(this)) await closeStateGap(this);
    });
  }

  logAhead(write: TailWrite): void {
    const { wal, awaitedSyncs } = this.folder.shared;
    if (this.isSyncAwaited && wal?.onDirectWrite(write.sizeBytes, awaitedSyncs) === true)
      this.#wal ??= new WalLink(this, wal);
    this.#wal?.onWrite(write);
  }

  get awaitedSyncs(): number {
    return this.folder.shared.awaitedSyncs;
  }

  get isThrottled(): boolean {
    return this.#wal?.isThrottled === true;
  }

  onLoggedAhead(endOffset: Offset): void {
    if (this.failure !== null) return;
    this.ends.loggedAhead(endOffset);
    this.#raiseAckable();
  }

  /** Every swap of the log's files begins with this, and so does every truncation. */
  endWalEntries(): Promise<void> | null {
    const link = this.#wal;
    return link && this.orFail(() => link.endEntries());
  }

  /** In a turn, before these segments are removed: a replay would take a missing segment for damage. */
  async endWalEntriesIn(segments: readonly Segment[]): Promise<void> {
    if (this.#wal?.hasEntriesIn(segments) === true) await this.turns.swap(() => DONE);
    else if (this.#wal !== null) await this.folder.shared.wal!.saveEndsOf(this.folder.path);
  }

  async syncSegments(wanted: readonly WalSegment[]): Promise<void> {
    const segments = this.segments.filter((segment) => wanted.includes(segment));
    assert(segments.length === wanted.length, "a segment stays in its log while it has live entries");
    for (const segment of segments) await syncSegment(this.folder.shared, segment);
    if (this.failure !== null) throw this.failure;
  }

  onWritten(endOffset: Offset): void {
    this.ends.written(endOffset);
    if (this.failure === null) this.folder.shared.backgroundSync.onWritten(this, this.clock);
    this.#writtenWaiters?.reached(endOffset);
    this.#raiseAckable();
    this.syncIfDue();
    if (!this.#isEpochSaveQueued && this.epochFiles.mustSave) void this.#saveEpochsSoon();
  }

  /**
   * No CRC covers a batch's leader epoch, so recovery needs durable epochs to verify the unsynced records that
   * survive a power loss. Acknowledgements do not wait for this.
   */
  async #saveEpochsSoon(): Promise<void> {
    this.#isEpochSaveQueued = true;
    await this.folder.shared.epochSaves.pass(async () => {
      this.#isEpochSaveQueued = false;
      if (this.isClosed || this.failure !== null || this.turns.isCutting) return;
      this.#epochSave = unlessFull(this.epochFiles.save()).catch((error: unknown) => this.fail(error));
      await this.#epochSave;
      this.#epochSave = null;
    });
  }

  /** Makes durable what recovery has found. A flush would also sync indexes and a snapshot, which delays startup. */
  async syncRecovered({ areEpochsDirty, mayResumeEpochSave = false, recovery }: LoadedLog): Promise<void> {
    // Without a save, an idle log would depend on one unsynced file until its next write. A save that a kill has
    // interrupted resumes in the background, so that startup does not wait for three fsyncs per log.
    if (areEpochsDirty && mayResumeEpochSave && !recovery.isDamaged) this.#mustResumeEpochSave = true;
    else if (areEpochsDirty) await unlessFull(this.epochFiles.save());
    if (mustSync(this.config) && !(await this.syncTo(this.ends.logEnd))) throw this.failure;
  }

  /** See PartitionLog.resumeEpochSave. */
  resumeEpochSave(): void {
    if (this.#mustResumeEpochSave) void this.#saveEpochsSoon();
    this.#mustResumeEpochSave = false;
  }

  /** See PartitionLog.confirmEpochs. */
  confirmEpochs(): void {
    if (this.#hasUnconfirmed) this.later(() => removeUnconfirmed(this.folder));
    this.#hasUnconfirmed = false;
  }

  async rewriteInherited(): Promise<void> {
    await this.#inherited?.rewrite();
    this.#inherited = null;
  }

  onSynced(endOffset: Offset): void {
    assert(this.#inherited === null, "records of an earlier process count as synced only after they are rewritten");
    this.ends.synced(endOffset);
    if (endOffset === this.ends.writtenEnd) this.folder.shared.backgroundSync.remove(this);
    this.#wal?.onSynced();
    this.#raiseAckable();
  }

  #raiseAckable(): void {
    if (this.failure !== null) return;
    if (this.ends.raiseAckable({ mustSync: mustSync(this.config) })) this.listener?.onAckable?.();
  }

  get isSyncAwaited(): boolean {
    return mustSync(this.config) && this.#wal?.isCovering !== true;
  }

  syncIfDue(): void {
    if (!isSyncLimited(this.config) || this.turns.isCutting || this.#wal?.isCovering === true) return;
    this.#schedule ??= new SyncSchedule(this.clock, () => this.#sync());
    this.#schedule.look(this.ends.writtenEnd - this.ends.syncedEnd, this.config);
  }

  #sync(): void {
    if (this.turns.isCutting) return;
    this.#syncer ??= new LogSyncer(this);
    this.#syncer.kick();
  }

  get unsyncedBytes(): number {
    let bytes = 0;
    for (let at = this.segments.length - 1; at >= 0 && this.segments[at]!.endOffset > this.ends.syncedEnd; at--) {
      bytes += this.segments[at]!.writtenBytes - this.segments[at]!.syncedBytes;
    }
    return bytes;
  }

  async syncWritten(): Promise<void> {
    if (this.turns.isCutting) return;
    this.#syncer ??= new LogSyncer(this);
    await this.#syncer.sync();
  }

  async syncTo(end: Offset): Promise<boolean> {
    while (this.ends.syncedEnd < end) {
      if (this.failure !== null || this.isClosed || this.turns.isCutting || this.ends.writtenEnd < end) return false;
      await this.syncWritten();
    }
    return true;
  }

  /** Like `syncTo`, but the write-ahead log may have the records in place of the segments. */
  async makeDurable(end: Offset): Promise<boolean> {
    while (this.ends.durableEnd < end) {
      if (this.failure !== null || this.isClosed || this.turns.isCutting || this.ends.writtenEnd < end) return false;
      await (this.#wal?.isCovering === true ? this.#wal.progress() : this.syncWritten());
    }
    return true;
  }

  fail(error: unknown): void {
    if (this.failure !== null) return;
    this.failure = error;
    this.folder.shared.backgroundSync.remove(this);
    this.#wal?.bypass();
    this.#writtenWaiters?.fail(error);
    this.logger.error("storage failed", { folder: this.folder.path, error: String(error) });
    this.listener?.onLogFailure?.(error);
  }

  /** An error of `work` also fails the log: after a failed write, fsync or rename its files are in an unknown state. */
  async orFail<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  replaced(sources: readonly Segment[], next: Segment): void {
    assert(this.segments.includes(sources[0]!), "only segments of the log are replaced");
    assert(!sources.includes(this.active), "the active segment is never replaced");
    this.segments = this.segments.toSpliced(this.segments.indexOf(sources[0]!), sources.length, next);
    this.reader.reset();
    this.tail.forget(sources);
    this.aborted.forgetBelow(next.endOffset);
  }

  verify(segment: Segment): Promise<unknown> {
    return verifySegment(this, segment, { foundBy: "compaction" });
  }

  /** Resolves when everything below `offset` is in the page cache. Rejects when the disk failed. */
  async whenWritten(offset: Offset): Promise<void> {
    if (this.failure !== null) throw this.failure;
    if (this.ends.writtenEnd >= offset) return;
    this.#writtenWaiters ??= new OffsetWaiters();
    await this.#writtenWaiters.wait(offset);
  }

  /** Resolves when no write or sync is under way. */
  async idle(): Promise<void> {
    await this.writer.idle();
    await this.#syncer?.idle();
    await this.#epochSave;
  }

  /** A flush would have nothing to do. */
  get isFlushed(): boolean {
    return (
      this.persistence.isComplete(this.ends.logEnd, this.producers) && !this.segments.some((one) => one.isUnsynced)
    );
  }

  async flush(): Promise<void> {
    if (this.isFlushed) return this.ends.keepStart(this.ends.logStart);
    try {
      await this.turns.run(this.#flushOfNow());
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  /** The work of syncing everything that is appended now, to be done when its turn comes. */
  #flushOfNow(): () => Promise<void> {
    const { logEnd: target, logStart } = this.ends;
    const { producers } = this;
    const snapshot = producers.gap === null ? encodeSnapshot(producers) : null;
    return async () => {
      // The producer state was rebuilt while this flush waited: take a new snapshot of the producers.
      if (producers !== this.producers) return await this.#flushOfNow()();
      await this.whenWritten(target);
      await this.rewriteInherited();
      const changed = this.segments.filter((one) => one.endOffset > this.persistence.recoveryPoint);
      for (const { path, endOffset } of changed) {
        if (endOffset <= target) this.folder.shared.files.peek(path)?.releaseSpace?.();
      }
      await this.persistence.flushTo(target, { segments: [...this.segments], snapshot });
      this.onSynced(target);
      assert(this.persistence.recoveryPoint <= this.ends.syncedEnd, "a flush syncs up to its recovery point");
      this.ends.keepStart(logStart);
      await this.indexes.afterSync(changed);
    };
  }

  /** See PartitionLog.close. */
  async close({ isDoomed }: { isDoomed: boolean }): Promise<void> {
    await this.writer.idle();
    this.isClosed = true;
    this.folder.shared.backgroundSync.remove(this);
    this.#schedule?.stop();
    this.#wal?.bypass();
    await this.#syncer?.idle();
    await this.#epochSave;
    try {
      if (isDoomed) await this.turns.idle();
      else if (this.failure === null) await this.#saveAll();
      // A doomed log may outlive a power loss, or be set aside. A failed log's entries wait for its recovery.
      if (this.#wal !== null && this.failure === null) await this.#leaveWal(this.#wal, { isDoomed });
    } finally {
      if (this.failure === null) this.tail.clear();
      else this.tail.discard();
      await this.folder.closeFiles(this.segments);
    }
  }

  async #leaveWal(link: WalLink, { isDoomed }: { isDoomed: boolean }): Promise<void> {
    try {
      await this.orFail(() => link.leave());
    } catch (error) {
      if (!isDoomed || !isTidemarkError(error)) throw error;
    }
  }

  async #saveAll(): Promise<void> {
    this.active.seal();
    await this.flush();
    await this.turns.run(async () => {
      if (!this.active.areIndexesUnsynced) return;
      await this.active.syncIndexes();
      await this.indexes.afterSync([this.active]);
    });
  }
}
