import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { Clock } from "#base/clock.ts";
import { NO_EPOCH, type Offset, offset, plusRecords, FIRST_OFFSET, higherOffset, lowerOffset } from "#base/ids.ts";
import { baseOffsetOf, hasValidCrc, lastOffsetOf, leaderEpochOf, newestTimestampOf } from "../wire/record-batch.ts";
import { type ScanEnd, scanBatches } from "./batch-scan.ts";
import { confirmedPlace } from "./damage/indexed-place.ts";
import { checkAborted } from "./aborted-check.ts";
import {
  abortedIndexName,
  CUT_NAME,
  DAMAGE_NAME,
  DELETED_SUFFIX,
  EPOCHS_NAME,
  indexName,
  offsetOfName,
  SUPERSEDED_NAME,
  TEMPORARY_SUFFIX,
  timeIndexName,
} from "./file-names.ts";
import { LeaderEpochCache } from "./leader-epoch-cache.ts";
import type { LogConfig } from "./log-config.ts";
import type { Cut, LogFolder } from "./log-folder.ts";
import type { KnownProducers } from "./producers/producer-rebuild.ts";
import { replayProducers } from "./producers/producer-replay.ts";
import { ProducerStates } from "./producers/producer-state.ts";
import { noTimestamp, Segment } from "./segment.ts";
import { finishSwaps } from "./compaction/swap-recovery.ts";

/** What the broker's checkpoint files say of a partition. */
export interface Checkpoint {
  readonly recoveryPoint: Offset;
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
}

export interface RecoveryOptions {
  readonly clock: Clock;
  readonly config: LogConfig;
  readonly checkpoint: Checkpoint | null;
  readonly isCleanStart: boolean;
  readonly isIdKnown?: boolean;
}

/** What recovery found and did. */
export interface Recovery {
  /** Bytes of log removed at the end. */
  readonly cutBytes: number;
  /** More than an incomplete last write was cut, or synced or committed records are missing. */
  readonly isDamaged: boolean;
  /** Bytes of log read. 0 after a clean stop. */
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
  readonly recoveryPoint: Offset;
  /** Whether `epochs` are other than what the folder's checkpoint says. */
  readonly areEpochsDirty: boolean;
  /** Until everything below this is synced again, the folder says that the broker's checkpoint is wrong. */
  readonly cutUntil: Offset | null;
  /** See LogCompaction. */
  readonly cleanedEnd: Offset;
  readonly supersededEnd: Offset;
  /** Offsets that cannot be read. Absent: none. */
  readonly damaged?: OffsetRanges;
  readonly recovery: Recovery;
}

/**
 * Brings a log back: everything below the recovery point is trusted, everything above is read and verified, and at the
 * first batch that is not what it should be the log ends. Only then is anything appended.
 */
export async function recoverLog(folder: LogFolder, options: RecoveryOptions): Promise<LoadedLog> {
  return await new LogRecovery(folder, options).run();
}

class LogRecovery {
  readonly #options: RecoveryOptions;
  readonly #folder: LogFolder;
  #segments: Segment[] = [];
  #snapshots: Offset[] = [];
  #epochs = new LeaderEpochCache();
  /** Producer state as far as it was read. */
  #known: KnownProducers = { states: new ProducerStates(), upTo: offset(0) };
  /** Whether verification has begun: from there on it notes producers itself. */
  #hasScanned = false;
  #hasCutFile = false;
  #supersededEnd = offset(0);
  #cut: Cut | null = null;
  #cutBytes = 0;
  #scannedBytes = 0;
  #isDamaged = false;
  #isDamageMarked = false;

  constructor(folder: LogFolder, options: RecoveryOptions) {
    this.#options = options;
    this.#folder = folder;
  }

  async run(): Promise<LoadedLog> {
    const names = await finishSwaps(this.#folder, await this.#folder.open(this.#options));
    await this.#loadFiles(names);
    const isClean = this.#isCleanlyStopped();
    if (!isClean && this.#hasCutFile) this.#cut = await this.#folder.readCut();
    const trusted = this.#trustedEnd();
    const epochs = names.includes(EPOCHS_NAME) ? await this.#folder.readEpochs() : null;
    if (epochs !== null) this.#epochs = epochs;
    const stored = this.#epochs.copy();
    this.#known = await this.#newestSnapshot(trusted);
    await this.#cutAborted();
    const isEmpty = this.#segments.every((segment) => segment.isEmpty);
    const isReady = isClean && (epochs !== null || isEmpty) && (await this.#openActive(trusted));
    if (!isReady) await this.#scanFrom(epochs === null ? this.#segments[0]!.baseOffset : trusted);
    const logEnd = this.#segments.at(-1)!.endOffset;
    const logStart = this.#logStart(logEnd);
    this.#epochs.truncateFromEnd(logEnd);
    // What is hidden below the log start is copied to others all the same.
    this.#epochs.truncateFromStart(this.#segments[0]!.baseOffset);
    const promised = Math.max(trusted, this.#options.checkpoint?.highWatermark ?? 0, this.#supersededEnd);
    if (logEnd < promised) await this.#noteDamage();
    const recoveryPoint = lowerOffset(trusted, logEnd);
    const cutUntil = await this.#rememberCut(recoveryPoint, { isClean });
    const producers = await this.#producers(recoveryPoint);
    await this.#putFilesAway();
    return {
      cutUntil,
      cleanedEnd: this.#cleanedEnd(recoveryPoint),
      supersededEnd: this.#supersededEnd,
      areEpochsDirty: !stored.equals(this.#epochs),
      segments: this.#segments,
      epochs: this.#epochs,
      producers,
      snapshots: this.#snapshots,
      logStart,
      recoveryPoint,
      recovery: { cutBytes: this.#cutBytes, isDamaged: this.#isDamaged, scannedBytes: this.#scannedBytes },
    };
  }

  /** Most logs of a broker are not used soon after its start. */
  async #putFilesAway(): Promise<void> {
    const { files, indexes } = this.#folder.shared;
    for (const segment of this.#segments) {
      await files.putAway(segment.path);
      for (const file of segment.indexFiles) {
        indexes.forget(file);
        await files.putAway(file.path);
      }
    }
  }

  #isCleanlyStopped(): boolean {
    const { checkpoint, isCleanStart } = this.#options;
    return isCleanStart && checkpoint !== null && checkpoint.recoveryPoint >= this.#segments.at(-1)!.baseOffset;
  }

  async #loadFiles(names: readonly string[]): Promise<void> {
    const present = new Set(names);
    this.#hasCutFile = present.has(CUT_NAME);
    if (present.has(SUPERSEDED_NAME)) this.#supersededEnd = await this.#folder.readSuperseded();
    // An earlier start found it and died before it could tell.
    this.#isDamageMarked = present.has(DAMAGE_NAME);
    this.#isDamaged = this.#isDamageMarked;
    for (const name of names) {
      const indexOf =
        offsetOfName(name, ".index") ?? offsetOfName(name, ".timeindex") ?? offsetOfName(name, ".txnindex");
      const isOrphan = indexOf !== null && !present.has(`${name.slice(0, name.indexOf("."))}.log`);
      if (isOrphan || name.endsWith(DELETED_SUFFIX) || name.endsWith(TEMPORARY_SUFFIX)) await this.#folder.remove(name);
      const base = offsetOfName(name, ".log");
      if (base !== null) this.#segments.push(await this.#segmentAt(base, present));
      const snapshot = offsetOfName(name, ".snapshot");
      if (snapshot !== null) this.#snapshots.push(snapshot);
    }
    this.#segments.sort((one, other) => one.baseOffset - other.baseOffset);
    this.#snapshots.sort((one, other) => one - other);
    this.#segments.forEach((segment, index) => {
      segment.endOffset = this.#segments[index + 1]?.baseOffset ?? segment.endOffset;
    });
    if (this.#segments.length === 0) {
      const first = this.#options.checkpoint?.logStart ?? offset(0);
      this.#segments.push(this.#folder.newSegment(first, this.#options.clock.now()));
    }
    const { baseOffset, offsetIndex, timeIndex } = this.#segments.at(-1)!;
    if (!present.has(indexName(baseOffset))) offsetIndex.file.noteMissing();
    if (!present.has(timeIndexName(baseOffset))) timeIndex.file.noteMissing();
  }

  async #segmentAt(baseOffset: Offset, names: ReadonlySet<string>): Promise<Segment> {
    const { shared, path: folder } = this.#folder;
    const { files } = shared;
    const hasAborted = names.has(abortedIndexName(baseOffset));
    const nowMs = this.#options.clock.now();
    const segment = new Segment(shared, { folder, baseOffset, endOffset: baseOffset, isNew: false, nowMs, hasAborted });
    const sizeBytes = await files.useExisting(segment.path, async (file) => file.sizeBytes);
    segment.found(sizeBytes);
    return segment;
  }

  /** Below this everything was synced, whatever happened since. */
  #trustedEnd(): Offset {
    const checkpointed = this.#options.checkpoint?.recoveryPoint ?? offset(0);
    return lowerOffset(checkpointed, this.#cut?.cutAt ?? checkpointed);
  }

  /**
   * After a clean stop: the log ends at the recovery point, and its last index entries are all there is to read. False
   * when they are not there.
   */
  async #openActive(logEnd: Offset): Promise<boolean> {
    const active = this.#segments.at(-1)!;
    active.endOffset = logEnd;
    if (!active.isOnDisk) return true;
    await active.offsetIndex.file.loadLast();
    const newest = await active.timeIndex.loadLast();
    if (newest === null && !active.isEmpty) return false;
    active.maxTimestamp = newest ?? noTimestamp(active.baseOffset);
    return true;
  }

  async #scanFrom(trusted: Offset): Promise<void> {
    // The segment that ends at the recovery point may lack the last entry of its time index: that comes with the next.
    let first = this.#segments.findLastIndex((segment) => segment.baseOffset < trusted);
    if (first < 0) first = 0;
    for (let index = first; index < this.#segments.length; index++) {
      const segment = this.#segments[index]!;
      const previous = this.#segments[index - 1];
      if (index > first && previous !== undefined && previous.endOffset !== segment.baseOffset) {
        if (!this.#isEmptyFrom(index)) await this.#noteDamage();
        return await this.#cutFrom(index);
      }
      const end = await this.#scanSegment(segment, index === first ? trusted : segment.baseOffset);
      if (end.kind === "end") {
        if (index < this.#segments.length - 1) segment.seal();
        continue;
      }
      const isIncompleteWrite = end.kind === "short" && this.#isEmptyFrom(index + 1);
      if (!isIncompleteWrite) await this.#noteDamage();
      await this.#cutSegment(segment, end);
      return await this.#cutFrom(index + 1);
    }
  }

  /** Verifies the batches of one segment from the last index entry at or below `trusted` on. */
  async #scanSegment(segment: Segment, trusted: Offset): Promise<ScanEnd> {
    const fileBytes = segment.sizeBytes;
    const from = await this.#rewind(segment, trusted);
    if (!segment.isOnDisk) return { kind: "end", position: 0, readBytes: 0 };
    if (!this.#hasScanned) await this.#replayTo(segment, from.position);
    this.#hasScanned = true;
    const nowMs = this.#options.clock.now();
    const verify = (bytes: Uint8Array, at: number, { sizeBytes }: { sizeBytes: number }): boolean => {
      const baseOffset = baseOffsetOf(bytes, at);
      const epoch = leaderEpochOf(bytes, at);
      const lastOffset = lastOffsetOf(bytes, at);
      const continues = segment.sizeBytes === 0 || from.isExact ? baseOffset === segment.endOffset : true;
      from.isExact = true;
      if (!continues || lastOffset < baseOffset || epoch < this.#epochs.latest || !hasValidCrc(bytes, at)) return false;
      if (epoch > NO_EPOCH) this.#epochs.assign(epoch, baseOffset);
      segment.note({ lastOffset, maxTimestampMs: newestTimestampOf(bytes, at), sizeBytes }, this.#interval);
      const isKnown = lastOffset < this.#known.upTo;
      const aborted = isKnown ? null : this.#known.states.update(bytes, at, { lastOffset, nowMs });
      if (aborted !== null) segment.noteAborted(aborted);
      return true;
    };
    const { files } = this.#folder.shared;
    const end = await files.useExisting(segment.path, (file) =>
      scanBatches(file, { from: from.position, to: fileBytes }, verify),
    );
    this.#scannedBytes += end.readBytes;
    segment.writtenBytes = segment.sizeBytes;
    segment.syncedBytes = Math.min(from.position, segment.sizeBytes);
    if (segment.mustPersistIndexes) await segment.persistIndexes();
    return { ...end, kind: end.kind === "stopped" ? "bad" : end.kind };
  }

  get #interval(): number {
    return this.#options.config.indexIntervalBytes;
  }

  /** Takes a segment back to its last index entry at or below `trusted`; `isExact` when `endOffset` is then known. */
  async #rewind(segment: Segment, trusted: Offset): Promise<{ position: number; isExact: boolean }> {
    const sane = segment.isOnDisk && trusted > segment.baseOffset ? await this.#areIndexesOfUse(segment) : false;
    const entry = sane ? await segment.offsetIndex.truncateTo(trusted) : null;
    if (entry === null) {
      segment.clearIndexes();
      segment.cutBack({ sizeBytes: 0, endOffset: segment.baseOffset });
      this.#epochs.truncateFromEnd(segment.baseOffset);
      return { position: 0, isExact: true };
    }
    const time = await segment.timeIndex.truncateTo(plusRecords(entry.offset, 1));
    segment.maxTimestamp = time ?? noTimestamp(segment.baseOffset);
    segment.cutBack({ sizeBytes: entry.position, endOffset: entry.offset });
    // The entry names the last offset of the batch that stands at its position: that batch's epoch is read again.
    this.#epochs.truncateFromEnd(entry.offset);
    return { position: entry.position, isExact: false };
  }

  async #areIndexesOfUse(segment: Segment): Promise<boolean> {
    const offsets = await segment.offsetIndex.countSane(segment.sizeBytes);
    return offsets.count > 0 && offsets.isAll && (await segment.timeIndex.isSane(offset(Number.MAX_SAFE_INTEGER)));
  }

  async #cutSegment(segment: Segment, end: ScanEnd): Promise<void> {
    await this.#folder.shared.files.useExisting(segment.path, async (file) => {
      this.#cutBytes += file.sizeBytes - end.position;
      await file.truncate(end.position);
    });
    segment.syncedBytes = Math.min(segment.syncedBytes, segment.sizeBytes - 1);
  }

  #isEmptyFrom(index: number): boolean {
    return this.#segments.slice(index).every((segment) => segment.isEmpty);
  }

  /** Before anything is cut: a start that dies after the cut must still be able to tell. */
  async #noteDamage(): Promise<void> {
    this.#isDamaged = true;
    if (this.#isDamageMarked) return;
    this.#isDamageMarked = true;
    await this.#folder.markDamaged();
  }

  /** Removes the segments from `index` on, the last first, so that a crash leaves no hole. */
  async #cutFrom(index: number): Promise<void> {
    while (this.#segments.length > index) {
      const segment = this.#segments.pop()!;
      this.#cutBytes += segment.sizeBytes;
      await this.#folder.removeSegment(segment);
    }
  }

  #logStart(logEnd: Offset): Offset {
    const named = this.#options.checkpoint?.logStart ?? offset(0);
    // After a restart below its start, the log begins where its first segment does.
    const checkpointed = this.#cut !== null && this.#cut.cutAt < named ? 0 : named;
    return Math.min(Math.max(checkpointed, this.#segments[0]!.baseOffset), logEnd) as Offset;
  }

  /** Records above a cut were written after it, and are not compacted. */
  #cleanedEnd(recoveryPoint: Offset): Offset {
    const checkpointed = this.#options.checkpoint?.cleanedEnd ?? offset(0);
    return lowerOffset(checkpointed, recoveryPoint);
  }

  /**
   * The broker's checkpoint may name offsets that the log has lost. A mark says so before other records take these
   * offsets.
   */
  async #rememberCut(recoveryPoint: Offset, { isClean }: { isClean: boolean }): Promise<Offset | null> {
    const checkpointed = this.#options.checkpoint?.recoveryPoint ?? offset(0);
    if (isClean && this.#hasCutFile) await this.#folder.removeCut();
    const cut = this.#cut;
    if (cut === null && recoveryPoint >= checkpointed) return null;
    const until = higherOffset(checkpointed, cut?.until ?? FIRST_OFFSET);
    if (cut === null || cut.cutAt > recoveryPoint || cut.until < until) {
      await this.#folder.writeCut({ cutAt: recoveryPoint, until });
    }
    return until;
  }

  /** Producer state as of the newest snapshot that lies in the log and not above `trusted`. */
  async #newestSnapshot(trusted: Offset): Promise<KnownProducers> {
    const logStart = this.#segments[0]!.baseOffset;
    const range = { from: logStart, to: trusted, supersededEnd: this.#supersededEnd, nowMs: this.#options.clock.now() };
    const found = await this.#folder.newestSnapshot(this.#snapshots, range);
    return found ?? { states: new ProducerStates(), upTo: logStart };
  }

  /**
   * Takes the indexes of aborted transactions back to where producer state is known: what was synced before that is
   * true, and the replay brings the rest again.
   */
  async #cutAborted(): Promise<void> {
    const { upTo } = this.#known;
    for (const [index, segment] of this.#segments.entries()) {
      const isActive = index === this.#segments.length - 1;
      if (segment.aborted === null || (segment.endOffset < upTo && !isActive)) continue;
      const log = { segments: this.#segments.slice(0, index + 1), snapshots: this.#snapshots, end: upTo };
      await segment.aborted.whenChecked(() => checkAborted(this.#folder, log));
      await segment.aborted.truncateTo(upTo);
      segment.aborted.file.doubt();
    }
  }

  /** Reads producer state on, up to the place where verification begins and does so itself. */
  async #replayTo(segment: Segment, position: number): Promise<void> {
    const entry = { position, offset: segment.endOffset };
    const { files } = this.#folder.shared;
    const place = segment.isOnDisk
      ? await files.useExisting(segment.path, (file) => confirmedPlace(file, entry))
      : null;
    const endOffset = place?.offset ?? segment.endOffset;
    const replay = await replayProducers(this.#folder.shared, {
      segments: this.#segments.slice(0, this.#segments.indexOf(segment) + 1),
      known: this.#known,
      nowMs: this.#options.clock.now(),
      endPosition: position,
      endOffset,
      onAborted: (where, aborted) => where.noteAborted(aborted),
    });
    this.#scannedBytes += replay.readBytes;
  }

  /** Producer state at the log's end, and no snapshot above what is known to be true. */
  async #producers(recoveryPoint: Offset): Promise<ProducerStates> {
    // Those above the recovery point were perhaps made of records that a crash has since replaced.
    while (this.#snapshots.length > 0 && this.#snapshots.at(-1)! > recoveryPoint) {
      await this.#folder.removeSnapshot(this.#snapshots.pop()!);
    }
    const active = this.#segments.at(-1)!;
    const isBeyondEnd = this.#known.upTo > active.endOffset;
    if (isBeyondEnd) {
      this.#known = await this.#newestSnapshot(recoveryPoint);
      await this.#cutAborted();
    }
    if (isBeyondEnd || !this.#hasScanned) await this.#replayTo(active, active.writtenBytes);
    return this.#known.states;
  }
}
