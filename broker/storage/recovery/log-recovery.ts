import type { Clock } from "#base/clock.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset, offset } from "#base/ids.ts";
import { NO_ITEMS } from "#base/empty.ts";
import {
  covers,
  areSameRanges,
  type OffsetRange,
  type OffsetRanges,
  rangesWithin,
  withoutRange,
  withRange,
} from "#base/offset-ranges.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { finishSwaps } from "../compaction/swap-recovery.ts";
import { loadDamagedRanges, storeDamagedRanges } from "../damage/log-damage.ts";
import {
  CHECKED_SUFFIX,
  CUT_NAME,
  DAMAGE_NAME,
  DAMAGED_RANGES_NAME,
  EPOCHS_NAME,
  indexName,
  logName,
  REMOTE_RESTART_NAME,
  REMOTE_STATE_NAME,
  SUPERSEDED_NAME,
  timeIndexName,
} from "../files/file-names.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogConfig } from "../log-config.ts";
import type { LogFolder } from "../log-folder.ts";
import type { KnownProducers } from "../producers/producer-rebuild.ts";
import { replayProducers } from "../producers/producer-replay.ts";
import { ProducerStates } from "../producers/producer-state.ts";
import { type EpochEvidence, voteOnEpochs } from "./decide/epoch-vote.ts";
import { createLostSegment, createSegment, loadLogFiles, putFilesAway } from "./log-files.ts";
import { type Cut, readSuperseded } from "./decide/log-marks.ts";
import { finishReset } from "./log-reset.ts";
import { gapsAtEnd, truncateFile } from "./segment-end.ts";
import { epochEvidence, epochsWithin, readStoredEpochs, type StoredEpochs } from "./stored-epochs.ts";
import { type KeepStranded, type LogEnd, strandedBatches } from "./stranded-batches.ts";
import { rewriteTail } from "./tail-rewrite.ts";
import { firstScanned, type ScanOptions, type ScanResult, scanTail } from "./tail-scan.ts";
import { readTiers, removeTiers, writeTiersUnlessFull } from "../remote/tiers-file.ts";
import { finishRestart, removeDropped } from "../remote/tiers-recovery.ts";
import { adoptRemoteEpochs, firstReadable, lowestLogStart, type Tiers, tiersBelow } from "../remote/tiers-state.ts";
import { keepAside } from "../repair/quarantine.ts";
import { noTimestamp, type Segment } from "../segment.ts";
import { unlessFull } from "../files/unless-full.ts";

/** What the broker's checkpoint files say of a partition. */
export interface Checkpoint {
  readonly recoveryPoint: Offset;
  /** The records below were synced. Unlike the recovery point, it is lowered before a truncation. */
  readonly syncedEnd?: Offset;
  readonly logStart: Offset;
  /** A log that ends below it has lost records that were committed. */
  readonly highWatermark?: Offset;
  /** See LogCompaction.cleanedEnd. */
  readonly cleanedEnd?: Offset;
  /**
   * The offsets have a valid checksum, and no older version has written to the log since. Otherwise they are claims
   * that have to be checked against the log. Omitted: false.
   */
  readonly isVerified?: boolean;
  /** The offsets are unverified, but a checkpoint with a checksum has the same log start. Omitted: false. */
  readonly isStartVerified?: boolean;
  /** False if an earlier recovery may have inferred the log start. Omitted: true. */
  readonly isStartConfirmed?: boolean;
}

export interface RecoveryOptions {
  readonly clock: Clock;
  readonly config: LogConfig;
  readonly checkpoint: Checkpoint | null;
  readonly isCleanStart: boolean;
  readonly isIdKnown?: boolean;
  readonly hasPageCache?: boolean;
  readonly hasFailed?: boolean;
  readonly isNewerThanCheckpoint?: boolean;
  readonly isOfThisVersion?: boolean;
  readonly keepStranded?: KeepStranded | undefined;
}

/** What recovery found and did. */
export interface Recovery {
  /** Bytes of log removed at the end. */
  readonly cutBytes: number;
  /** The replica is possibly incomplete: its end or its leader epochs cannot be vouched for. */
  readonly isDamaged: boolean;
  /** Bytes of log scanned or replayed. 0 after a clean stop. */
  readonly scannedBytes: number;
}

/** A log's state in memory, rebuilt. */
export interface LoadedLog {
  /** At least one; the last is the active one. */
  readonly segments: Segment[];
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerStates;
  /** Offsets of the snapshot files, rising. */
  readonly snapshots: readonly Offset[];
  readonly logStart: Offset;
  readonly tiers: Tiers | null;
  readonly recoveryPoint: Offset;
  /** Whether `epochs` are other than what the folder's checkpoint says. */
  readonly areEpochsDirty: boolean;
  /** Until everything below this is synced again, the folder says that the broker's checkpoint is wrong. */
  readonly cutUntil: Offset | null;
  /** See Cut.logStart. */
  readonly cutLogStart?: Offset;
  /** See LogCompaction. */
  readonly cleanedEnd: Offset;
  readonly supersededEnd: Offset;
  /** Offsets that cannot be read. Absent: none. */
  readonly damaged?: OffsetRanges;
  readonly recovery: Recovery;
}

/**
 * Brings a log back, whatever happened to its directory: intact, with damaged ranges, or possibly incomplete
 * (docs/adr/0008). Below the recovery point only the end of each segment is verified; above it, everything is.
 */
export async function recoverLog(folder: LogFolder, options: RecoveryOptions): Promise<LoadedLog> {
  return await new LogRecovery(folder, options).run();
}

const NO_END = offset(Number.MAX_SAFE_INTEGER);

type Evidence = EpochEvidence & { readonly isVerified: boolean };

class LogRecovery {
  readonly #options: RecoveryOptions;
  readonly #folder: LogFolder;
  #names: ReadonlySet<string> = new Set();
  #segments: Segment[] = [];
  #snapshots: Offset[] = [];
  #epochs = new LeaderEpochCache();
  /** Producer state as far as it was read. */
  #known: KnownProducers = { states: new ProducerStates(), upTo: FIRST_OFFSET };
  #supersededEnd = FIRST_OFFSET;
  #cut: Cut | null = null;
  #tiers: Tiers | null = null;
  /** The last process closed the log, so the log ends at the recovery point. */
  #isClean = false;
  /** Below this everything was synced, whatever happened since. */
  #trusted = FIRST_OFFSET;
  #damaged: OffsetRanges = NO_ITEMS;
  #storedDamaged: OffsetRanges = NO_ITEMS;
  #cutBytes = 0;
  #scannedBytes = 0;
  #isIncomplete = false;

  constructor(folder: LogFolder, options: RecoveryOptions) {
    this.#options = options;
    this.#folder = folder;
  }

  get #active(): Segment {
    return this.#segments.at(-1)!;
  }

  get #firstOffset(): Offset {
    return this.#segments[0]!.baseOffset;
  }

  /** The local records below this offset were dropped after their upload. */
  get #droppedEnd(): Offset {
    return this.#tiers?.copyStart ?? FIRST_OFFSET;
  }

  /** A write has failed, or the `damaged` file has not been reported to a controller yet. */
  get #hasFailed(): boolean {
    return this.#options.hasFailed === true || this.#names.has(DAMAGE_NAME);
  }

  async run(): Promise<LoadedLog> {
    const folder = this.#folder;
    const swapped = await finishSwaps(folder, await folder.open(this.#options));
    let names = await finishReset(folder, swapped, this.#options.clock.now());
    if (names.includes(REMOTE_STATE_NAME) || names.includes(REMOTE_RESTART_NAME)) names = await this.#loadTiers(names);
    await this.#loadFiles(names);
    await this.#loadMarks();
    const stored = await readStoredEpochs(folder, names);
    await this.#restoreFirstSegment(stored);
    if (this.#hasFailed && !this.#isClean) await this.#rewriteUnsynced();
    const { hasPageCache = false, isOfThisVersion = false } = this.#options;
    const log = { segments: this.#segments, trusted: this.#trusted, hasPageCache, isOfThisVersion };
    const evidence = await epochEvidence(folder, stored, log);
    this.#epochs = evidence.known.copy();
    const isReady = this.#isClean && evidence.knownEnd === this.#trusted && (await this.#openActive());
    await this.#checkEnds(isReady ? this.#segments.length - 1 : firstScanned(this.#segments, evidence.knownEnd));
    await (isReady ? this.#replayAll() : this.#recoverTail(evidence));
    return await this.#finish(stored);
  }

  /** Returns the names of the directory's files afterwards. */
  async #loadTiers(found: readonly string[]): Promise<readonly string[]> {
    const folder = this.#folder;
    const isRestarting = found.includes(REMOTE_RESTART_NAME);
    // The last process may have been killed between renaming one of the two files and syncing the directory.
    if (isRestarting || !this.#options.isCleanStart) await folder.syncEntries();
    const names = isRestarting ? await finishRestart(folder, found, this.#options.clock.now()) : found;
    this.#tiers = await readTiers(folder);
    return this.#tiers === null ? names : await removeDropped(folder, names, this.#droppedEnd);
  }

  /** The fsync that failed may also have been that of a repair, below the recovery point. */
  async #rewriteUnsynced(): Promise<void> {
    await rewriteTail(this.#folder, this.#segments, this.#trusted);
    for (const [index, segment] of this.#segments.entries()) {
      const offsets = { from: segment.baseOffset, to: this.#segments[index + 1]?.baseOffset ?? NO_END };
      const [first] = rangesWithin(this.#storedDamaged, offsets);
      if (first !== undefined && first.from < this.#trusted) await rewriteTail(this.#folder, [segment], first.from);
    }
  }

  async #loadFiles(names: readonly string[]): Promise<void> {
    const { checkpoint, clock } = this.#options;
    this.#names = new Set(names);
    const { segments, snapshots } = await loadLogFiles(this.#folder, names, clock.now());
    this.#segments = segments;
    this.#snapshots = snapshots;
    const start = higherOffset(checkpoint?.logStart ?? FIRST_OFFSET, this.#droppedEnd);
    if (segments.length === 0) segments.push(this.#folder.newSegment(start, clock.now()));
    const { baseOffset, offsetIndex, timeIndex } = this.#active;
    if (!this.#names.has(indexName(baseOffset))) offsetIndex.file.noteMissing();
    if (!this.#names.has(timeIndexName(baseOffset))) timeIndex.file.noteMissing();
  }

  async #loadMarks(): Promise<void> {
    const { checkpoint, isCleanStart, hasFailed } = this.#options;
    const recoveryPoint = checkpoint?.recoveryPoint ?? FIRST_OFFSET;
    this.#isClean =
      isCleanStart && hasFailed !== true && checkpoint !== null && recoveryPoint >= this.#active.baseOffset;
    this.#isIncomplete = this.#names.has(DAMAGE_NAME);
    if (!this.#isClean && this.#names.has(CUT_NAME)) this.#cut = await this.#folder.readCut();
    // The checkpoint may be older than the last move of the local log start, which has flushed the log up to there.
    this.#trusted = higherOffset(lowerOffset(recoveryPoint, this.#cut?.cutAt ?? recoveryPoint), this.#droppedEnd);
    if (this.#names.has(DAMAGED_RANGES_NAME))
      this.#storedDamaged = await orUnreadable(loadDamagedRanges(this.#folder), []);
    this.#damaged = this.#storedDamaged;
    await this.#loadSuperseded(higherOffset(recoveryPoint, this.#active.baseOffset));
  }

  /** Below this offset an unreadable batch is damage, and not a write that never reached the disk. */
  get #syncedEnd(): Offset {
    // A snapshot is written after the records below it are synced. An interrupted truncation leaves old snapshots.
    const snapshot = this.#names.has(CUT_NAME) ? 0 : (this.#snapshots.at(-1) ?? 0);
    return offset(Math.max(this.#trusted, snapshot, this.#options.checkpoint?.syncedEnd ?? 0));
  }

  async #loadSuperseded(closedEnd: Offset): Promise<void> {
    if (!this.#names.has(SUPERSEDED_NAME) && !this.#names.has(SUPERSEDED_NAME + CHECKED_SUFFIX)) return;
    const folder = this.#folder;
    const { end, isVerified } = await readSuperseded(
      folder.shared.disk,
      `${folder.path}/${SUPERSEDED_NAME}`,
      closedEnd,
    );
    this.#supersededEnd = end;
    if (isVerified || end > closedEnd) return;
    await unlessFull(end === 0 ? folder.removeSuperseded() : folder.writeSuperseded(end));
  }

  /** The checkpointed log start; null if the log was restarted below it, or there is none. */
  get #storedStart(): Offset | null {
    const start = this.#options.checkpoint?.logStart ?? null;
    const cut = this.#cut;
    if (this.#tiers !== null && this.#firstOffset <= this.#tiers.localStart && this.#isInferredStart) return null;
    return start === null || (cut !== null && cut.cutAt < start && start <= cut.logStart) ? null : start;
  }

  /** A version without tiered storage may have taken the first local segment for the log start, and checkpointed it. */
  get #isInferredStart(): boolean {
    const { logStart, isVerified, isStartVerified, isStartConfirmed } = this.#options.checkpoint ?? {};
    const isReliable = (isVerified === true || isStartVerified === true) && isStartConfirmed !== false;
    return logStart === this.#firstOffset && !isReliable;
  }

  /** No record from this offset on was deleted, unless the leader epochs start later. Null if that is unknown. */
  #expectedStart({ hasEpochsCopy }: { hasEpochsCopy: boolean }): Offset | null {
    const { checkpoint, isNewerThanCheckpoint = false, isOfThisVersion = false } = this.#options;
    // A log start is checkpointed before records are deleted, so a log that is newer than the checkpoint has none.
    // Older versions do not keep that order, and write no copy of the epochs.
    if (isNewerThanCheckpoint) return isOfThisVersion || hasEpochsCopy ? FIRST_OFFSET : null;
    return checkpoint?.isVerified === true || checkpoint?.isStartVerified === true ? this.#storedStart : null;
  }

  get #isTiered(): boolean {
    return this.#options.config.tiering !== null || this.#names.has(REMOTE_STATE_NAME);
  }

  /** A log start that is inferred from the first segment would hide everything that is only in the object store. */
  #expectedLocalStart(expected: Offset | null): Offset {
    const logStart = higherOffset(expected ?? this.#storedStart ?? FIRST_OFFSET, this.#tiers?.logStart ?? FIRST_OFFSET);
    return higherOffset(logStart, this.#droppedEnd);
  }

  /** The log start is never inferred from missing files. */
  async #restoreFirstSegment({ checkpoint, copy }: StoredEpochs): Promise<void> {
    const expected = this.#expectedStart({ hasEpochsCopy: copy !== null });
    const start = this.#isTiered ? this.#expectedLocalStart(expected) : expected;
    if (start === null || start >= this.#firstOffset) return;
    // A follower that restarts its log at its leader's log start first empties its epochs, and checkpoints later.
    // That also removes `remote-state`.
    const epochs = this.#tiers === null ? (checkpoint ?? copy) : null;
    const origin = epochs === null ? start : (epochs.entries()[0]?.[1] ?? this.#firstOffset);
    if (origin >= this.#firstOffset) return;
    if (this.#isTiered && this.#snapshots.includes(this.#firstOffset)) {
      // Without `remote-state`, this snapshot shows that the log was flushed before its first segments were dropped.
      this.#trusted = higherOffset(this.#trusted, this.#firstOffset);
    }
    const segment = this.#folder.newSegment(higherOffset(start, origin), this.#options.clock.now());
    segment.endOffset = this.#firstOffset;
    this.#segments.unshift(await createLostSegment(this.#folder, segment));
  }

  /** After a clean stop: false unless the last segment ends at the recovery point and has its last index entries. */
  async #openActive(): Promise<boolean> {
    const active = this.#active;
    const gaps = await gapsAtEnd(this.#folder, active, { endOffset: this.#trusted, epochs: this.#epochs });
    if (gaps.length > 0) return false;
    active.endOffset = this.#trusted;
    if (!active.isOnDisk) return true;
    await orUnreadable(active.offsetIndex.file.loadLast(), null);
    const newest = await orUnreadable(active.timeIndex.loadLast(), null);
    if (!active.offsetIndex.file.isLoaded || (newest === null && !active.isEmpty)) return false;
    active.maxTimestamp = newest ?? noTimestamp(active.baseOffset);
    return true;
  }

  /** Verifies the ends of the first `count` segments, which are below the recovery point. */
  async #checkEnds(count: number): Promise<void> {
    for (const segment of this.#segments.slice(0, count)) {
      const { endOffset } = segment;
      for (const { start, end } of await gapsAtEnd(this.#folder, segment, { endOffset, epochs: this.#epochs })) {
        if (start.offset === end.offset) await truncateFile(this.#folder, segment, start.position);
        else this.#addDamaged([{ from: start.offset, to: end.offset }]);
      }
    }
  }

  async #replayAll(): Promise<void> {
    await this.#loadProducers(this.#trusted);
    const { readBytes, skipped } = await replayProducers(this.#folder.shared, {
      segments: this.#segments,
      known: this.#known,
      epochs: this.#epochs,
      nowMs: this.#options.clock.now(),
      onAborted: (where, aborted) => where.noteAborted(aborted),
    });
    this.#scannedBytes += readBytes;
    this.#addDamaged(skipped);
  }

  /** Scans what the checkpoint does not vouch for, and decides where the log ends. */
  async #recoverTail(evidence: Evidence): Promise<void> {
    const known = withRange(this.#storedDamaged, { from: FIRST_OFFSET, to: this.#droppedEnd });
    const wasDamaged = (range: OffsetRange): boolean => covers(known, range);
    const durableEnd = this.#options.hasPageCache === true && !this.#hasFailed ? NO_END : this.#syncedEnd;
    const canKeep = (range: OffsetRange): boolean => range.to <= durableEnd || wasDamaged(range);
    const ends = [this.#trusted, this.#options.checkpoint?.highWatermark, this.#syncedEnd];
    const confirms = ({ from, to }: OffsetRange): boolean =>
      ends.includes(to) || this.#storedDamaged.some((range) => range.to === from);
    const scan = await this.#scan({ from: evidence.knownEnd, evidence, canKeep, confirms }, this.#trusted);
    const isKept = (range: OffsetRange): boolean => canKeep(range) || covers(scan.written, range);
    const vote = voteOnEpochs(scan.stretches, evidence, { canKeep: isKept, wasDamaged });
    this.#epochs = vote.epochs;
    const cut = scan.stretches[vote.keptCount];
    const end = cut?.from ?? this.#active.endOffset;
    this.#damaged = withoutRange(this.#damaged, { from: scan.start, to: NO_END });
    this.#addDamaged([...scan.damaged, ...vote.damaged]);
    const isEndDamaged = end < this.#trusted && this.#isEndKnown(evidence, end);
    // After a crash, more records may have followed the recovery point.
    if (vote.isDoubtful || (isEndDamaged ? !this.#isClean : cut !== undefined)) await this.#noteIncomplete();
    if (cut !== undefined) await this.#keepStranded(cut);
    const last = cut?.segment ?? this.#active;
    await this.#removeAfter(last);
    if (isEndDamaged) await this.#keepDamagedEnd(last, end);
    else if (cut !== undefined) this.#cutBytes += await truncateFile(this.#folder, last, cut.position);
    const hasReadTooMuch = last.endOffset !== end;
    if (!isEndDamaged && !hasReadTooMuch && vote.damaged.length === 0 && this.#known.upTo <= end) return;
    // Indexes and producer state were derived from batches that turned out not to belong to the log.
    const from = lowerOffset(evidence.knownEnd, end);
    const settled = { known: this.#epochs, knownEnd: NO_END, recorded: null };
    const logEnd = isEndDamaged ? this.#trusted : end;
    const again = await this.#scan(
      { from, evidence: settled, canKeep: () => true, confirms: () => true },
      lowerOffset(this.#trusted, logEnd),
    );
    this.#addDamaged(again.damaged);
    // The disk may fail a read that succeeded before.
    const [lost] = again.stretches;
    if (lost === undefined) return;
    await this.#noteIncomplete();
    await this.#keepStranded(lost);
    this.#cutBytes += await truncateFile(this.#folder, lost.segment, lost.position);
  }

  /** An intact batch after the end of the log may be the last copy of committed records. */
  async #keepStranded(end: LogEnd): Promise<void> {
    await this.#options.keepStranded?.(strandedBatches(this.#folder, this.#segments, end));
  }

  async #scan(
    options: Pick<ScanOptions, "from" | "evidence" | "canKeep" | "confirms">,
    snapshotEnd: Offset,
  ): Promise<ScanResult> {
    const { config, clock } = this.#options;
    await this.#loadProducers(snapshotEnd);
    const scan = await scanTail(this.#folder, this.#segments, {
      ...options,
      syncedEnd: this.#syncedEnd,
      producers: this.#known,
      indexIntervalBytes: config.indexIntervalBytes,
      nowMs: clock.now(),
    });
    this.#scannedBytes += scan.readBytes;
    return scan;
  }

  /**
   * Whether the offsets from `end` to the recovery point are known to have been in this directory, with these epochs.
   * An older copy of the directory has valid epochs too, but no snapshot of that time.
   */
  #isEndKnown({ isVerified, known }: Evidence, end: Offset): boolean {
    const hasSnapshot = (this.#snapshots.at(-1) ?? 0) >= this.#trusted;
    return this.#options.checkpoint?.isVerified === true && isVerified && hasSnapshot && known.epochAt(end) >= 0;
  }

  /** The offsets up to the recovery point are not used again: appends go to a new segment. */
  async #keepDamagedEnd(last: Segment, end: Offset): Promise<void> {
    if (!last.isOnDisk) await createLostSegment(this.#folder, last);
    last.endOffset = this.#trusted;
    const next = this.#folder.newSegment(this.#trusted, this.#options.clock.now());
    this.#segments.push(await createSegment(this.#folder, next));
    this.#addDamaged([{ from: end, to: this.#trusted }]);
  }

  /** Removes the segments after `last`, the newest first, so that a crash leaves no hole. */
  async #removeAfter(last: Segment): Promise<void> {
    const doomed = this.#segments.slice(this.#segments.indexOf(last) + 1);
    if (doomed.length > 0) await this.#noteIncomplete();
    for (const { baseOffset } of doomed) await keepAside(this.#folder, { name: logName(baseOffset) });
    for (const segment of doomed.toReversed()) {
      this.#segments.pop();
      this.#cutBytes += segment.sizeBytes;
      await this.#folder.removeSegment(segment);
    }
  }

  #addDamaged(ranges: readonly OffsetRange[]): void {
    for (const range of ranges) this.#damaged = withRange(this.#damaged, range);
  }

  async #storeDamaged(): Promise<void> {
    if (areSameRanges(this.#damaged, this.#storedDamaged)) return;
    await storeDamagedRanges(this.#folder, this.#damaged);
    this.#storedDamaged = this.#damaged;
  }

  /** Runs before any truncation, so that a crash after the truncation does not hide it from the next start. */
  async #noteIncomplete(): Promise<void> {
    if (this.#isIncomplete) return;
    this.#isIncomplete = true;
    // A start that finds the `damaged` file does not trust the page cache, and keeps only the gaps that were stored.
    await this.#storeDamaged();
    // A write that a full disk interrupted must not keep the broker from starting.
    await unlessFull(this.#folder.markDamaged());
  }

  /** Starts producer state from the newest snapshot that lies in the log and not above `end`. */
  async #loadProducers(end: Offset): Promise<void> {
    const from = firstReadable({ tiers: this.#tiers, segments: this.#segments });
    const range = { from, to: end, supersededEnd: this.#supersededEnd, nowMs: this.#options.clock.now() };
    const found = await this.#folder.newestSnapshot(this.#snapshots, range);
    this.#known = found ?? { states: new ProducerStates(), upTo: from };
    await this.#cutAborted();
  }

  /**
   * Takes the indexes of aborted transactions back to where producer state is known: what was synced before that is
   * true, and the replay brings the rest again.
   */
  async #cutAborted(): Promise<void> {
    const { upTo } = this.#known;
    for (const segment of this.#segments) {
      if (segment.aborted === null || (segment.endOffset < upTo && segment !== this.#active)) continue;
      await segment.aborted.truncateTo(upTo);
      segment.aborted.file.doubt();
    }
  }

  async #finish(stored: StoredEpochs): Promise<LoadedLog> {
    const { checkpoint, isCleanStart } = this.#options;
    const logEnd = this.#active.endOffset;
    // What is hidden below the log start is copied to others all the same.
    const local = { tiers: this.#tiers, segments: this.#segments };
    const logStart = lowerOffset(higherOffset(this.#storedStart ?? FIRST_OFFSET, lowestLogStart(local)), logEnd);
    const bounds = { from: lowerOffset(this.#firstOffset, logStart), to: logEnd };
    const epochs = epochsWithin(this.#epochs, bounds);
    if (this.#tiers !== null) adoptRemoteEpochs(epochs, this.#tiers.remote, { from: logStart, to: this.#firstOffset });
    this.#damaged = rangesWithin(this.#damaged, { from: firstReadable(local), to: logEnd });
    const promised = Math.max(this.#syncedEnd, checkpoint?.highWatermark ?? 0, this.#supersededEnd);
    // A log that is longer than it was when it was closed is another copy of the log.
    const isOtherLog = isCleanStart && checkpoint?.isVerified === true && logEnd > checkpoint.recoveryPoint;
    const lacksUploaded = logEnd < (this.#tiers?.remote.endOffset ?? 0);
    if (logEnd < promised || lacksUploaded || isOtherLog) await this.#noteIncomplete();
    await this.#storeDamaged();
    const recoveryPoint = lowerOffset(this.#trusted, logEnd);
    const cut = await this.#rememberCut(recoveryPoint);
    await this.#dropSnapshotsAbove(recoveryPoint);
    if (this.#names.has(REMOTE_STATE_NAME)) await this.#settleTiers(logEnd);
    await this.#renewEpochsCopy(stored, { epochs, bounds });
    await putFilesAway(this.#folder, this.#segments);
    return {
      segments: this.#segments,
      epochs,
      producers: this.#known.states,
      snapshots: this.#snapshots,
      logStart,
      tiers: this.#tiers,
      recoveryPoint,
      areEpochsDirty: this.#options.hasFailed === true || !epochs.equals(stored.checkpoint ?? new LeaderEpochCache()),
      cutUntil: cut?.until ?? null,
      cutLogStart: cut?.logStart ?? FIRST_OFFSET,
      // Records above a truncation point were written later, and are not compacted.
      cleanedEnd: lowerOffset(checkpoint?.cleanedEnd ?? FIRST_OFFSET, recoveryPoint),
      supersededEnd: this.#supersededEnd,
      damaged: this.#damaged.length === 0 ? NO_ITEMS : this.#damaged,
      recovery: { cutBytes: this.#cutBytes, isDamaged: this.#isIncomplete, scannedBytes: this.#scannedBytes },
    };
  }

  /**
   * The broker's checkpoint may name offsets that the log has lost. `cut-checkpoint` records that before other
   * records reuse these offsets.
   */
  async #rememberCut(recoveryPoint: Offset): Promise<Cut | null> {
    const checkpointed = this.#options.checkpoint?.recoveryPoint ?? FIRST_OFFSET;
    const hasMark = this.#names.has(CUT_NAME) || this.#names.has(CUT_NAME + CHECKED_SUFFIX);
    const old = this.#cut;
    if (old === null && hasMark) await this.#folder.removeCut();
    if (old === null && recoveryPoint >= checkpointed) return null;
    const until = higherOffset(checkpointed, old?.until ?? FIRST_OFFSET);
    const logStart = old?.logStart ?? this.#options.checkpoint?.logStart ?? FIRST_OFFSET;
    const cut = { cutAt: recoveryPoint, until, logStart };
    if (old === null || old.cutAt > recoveryPoint || old.until < until) await this.#folder.writeCut(cut);
    return cut;
  }

  /** A power loss may have removed records that the store has. Other records may take their offsets. */
  async #settleTiers(logEnd: Offset): Promise<void> {
    if (this.#tiers === null) return await removeTiers(this.#folder);
    // Without `remote-state`, only the name of this file would show where an empty local log ends.
    if (!this.#active.isOnDisk) await unlessFull(createSegment(this.#folder, this.#active).then(() => undefined));
    const tiers = tiersBelow(this.#tiers, logEnd);
    if (tiers !== this.#tiers) this.#tiers = await writeTiersUnlessFull(this.#folder, tiers);
  }

  /** Their records may have been replaced. The removal is synced, because a snapshot implies synced records. */
  async #dropSnapshotsAbove(recoveryPoint: Offset): Promise<void> {
    if ((this.#snapshots.at(-1) ?? 0) <= recoveryPoint) return;
    while ((this.#snapshots.at(-1) ?? 0) > recoveryPoint) await this.#folder.removeSnapshot(this.#snapshots.pop()!);
    await this.#folder.shared.disk.syncFolder(this.#folder.path);
  }

  /** If this process is killed, the next process assumes that the copy is up to date. */
  async #renewEpochsCopy(
    { copy }: StoredEpochs,
    log: { epochs: LeaderEpochCache; bounds: OffsetRange },
  ): Promise<void> {
    const { epochs, bounds } = log;
    const isTorn = copy === null && this.#names.has(EPOCHS_NAME + CHECKED_SUFFIX);
    if (!isTorn && epochsWithin(copy ?? new LeaderEpochCache(), bounds).equals(epochs)) return;
    await this.#folder.remove(EPOCHS_NAME + CHECKED_SUFFIX);
    await unlessFull(this.#folder.writeEpochsCopy(epochs));
  }
}
