import type { Clock } from "#base/clock.ts";
import { isRefusal, isTidemarkError, TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset, type TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { TimeSlices } from "#base/time-slices.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import type { Disk } from "#ports/disk.ts";
import type { FileRoom } from "#ports/file-room.ts";
import { LostCopyLeft } from "../replication/damage/lost-copy.ts";
import { newerEpochError } from "../replication/leader-epochs.ts";
import type {
  CheckpointSource,
  ComparedReplica,
  LogStore,
  ReopenOptions,
  StoredName,
  StoredPartition,
} from "../replication/log-store.ts";
import type { SetAsideRecords } from "../set-aside/set-aside-records.ts";
import { type DataFolder, folderOf, type PartitionFolder } from "../storage/directory/data-folder.ts";
import type { PartitionCheckpoint } from "../storage/directory/checkpoint-format.ts";
import {
  checkpointAfterRecovery,
  checkpointForRecovery,
  hasImpossibleStart,
  previousRunOf,
} from "../storage/directory/decide/opened-checkpoint.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import { isDamagedCopy } from "../storage/directory/decide/topic-id.ts";
import { DAMAGE_NAME, METADATA_NAME } from "../storage/files/file-names.ts";
import type { LogConfig } from "../storage/log-config.ts";
import { LogFolder } from "../storage/log-folder.ts";
import type { OpenOptions } from "../storage/open-options.ts";
import { PartitionLog } from "../storage/partition-log.ts";
import { decodePartitionMetadata } from "../storage/files/partition-metadata.ts";
import type { Quarantine } from "../storage/repair/quarantine.ts";
import { SharedStorage } from "../storage/shared-storage.ts";
import { WAL_LIMITS, type WalLimits } from "../storage/wal/wal-limits.ts";
import type { WriteAheadLog } from "../storage/wal/write-ahead-log.ts";
import type { BackgroundSync } from "../storage/write/background-sync.ts";
import { newWriteAheadLog, replayAtStart } from "./directory-wal.ts";

/** Logs that are opened at the same time: enough to keep the disk busy, few enough to bound memory. */
const OPENED_AT_ONCE = 8;
/** An I/O error that lasts longer is taken to be permanent. */
const TRANSIENT_MS_MAX = 10_000;

export interface LogFoldersPorts {
  readonly disk: Disk;
  readonly fileRoom?: FileRoom;
  readonly slabs?: SlabPool | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly setAside?: Pick<SetAsideRecords, "keepRemoved" | "pending" | "unreplayed">;
}

type Opening = Pick<
  OpenOptions,
  "config" | "isCleanStart" | "hasPageCache" | "hasFailed" | "mayBeTorn" | "isIdKnown" | "summary" | "leaderEpochMax"
>;

/** `mayLackSynced`: recovery has found a fault that no tear explains. */
type OpenedPartition = StoredPartition & { readonly mayLackSynced: boolean };

/** The partitions of one data folder, for replication to open, remove and checkpoint. */
export class LogFolders implements LogStore {
  readonly wal: WriteAheadLog;
  readonly #ports: LogFoldersPorts;
  readonly #folder: DataFolder;
  readonly #shared: SharedStorage;
  readonly #mayLeaveOut: boolean;
  /** Since when I/O errors have kept each of these directories from being opened. */
  readonly #failedSinceMs = new Map<string, number>();
  /** The directories that could not be opened, if their topic id is known. */
  readonly #unopened = new Map<string, StoredName>();

  constructor(
    ports: LogFoldersPorts,
    folder: DataFolder,
    {
      mayLeaveOut = false,
      verifiesAllReads = false,
      onFailure = () => undefined,
      walLimits = WAL_LIMITS,
    }: {
      /**
       * Recovery may leave out a directory whose topic id cannot be read: the caller notices that the partition is
       * missing, and tells the controller.
       */
      mayLeaveOut?: boolean;
      /** `log.verify.all.reads.enable`. */
      verifiesAllReads?: boolean;
      /** Called when a background write or fsync of a log fails. */
      onFailure?: (folder: string, error: unknown) => void;
      walLimits?: WalLimits;
    } = {},
  ) {
    this.#ports = ports;
    this.#folder = folder;
    this.#mayLeaveOut = mayLeaveOut;
    this.#shared = new SharedStorage(ports.disk, {
      fileRoom: ports.fileRoom,
      slabs: ports.slabs,
      slices: new TimeSlices(ports.clock),
      verifiesAllReads,
    });
    this.wal = newWriteAheadLog(ports, { folder, shared: this.#shared, limits: walLimits });
    this.#shared.wal = this.wal;
    this.#shared.lowerSyncedEnd = (path, end) => folder.lowerSyncedEnd(path, end);
    this.#shared.hasStoredTopicId = (path, topicId) => folder.hasStoredTopicId(path, topicId);
    this.#shared.files.onFailure = (error, path) => onFailure(path.slice(0, path.indexOf("/")), error);
  }

  async recover(configOf: (topic: string) => LogConfig): Promise<StoredPartition[]> {
    const folders = await this.#folder.partitions();
    await replayAtStart(this.wal, this.#folder, folders);
    const stored: StoredPartition[] = [];
    for (let from = 0; from < folders.length; from += OPENED_AT_ONCE) {
      const opened = await Promise.all(
        folders.slice(from, from + OPENED_AT_ONCE).map((found) => this.#recoverIfSound(found, configOf(found.topic))),
      );
      for (const partition of opened) if (partition !== null) stored.push(partition);
    }
    return stored;
  }

  /** Null for a directory that cannot be opened. It stays as it is, and its partition is reported as incomplete. */
  async #recoverIfSound(found: PartitionFolder, config: LogConfig): Promise<StoredPartition | null> {
    try {
      if (found.refusal !== null) throw found.refusal;
      return await this.#recoverOne(found, config);
    } catch (error) {
      if (!isTidemarkError(error) || error.code === "DISK_FULL") throw error;
      const { folder, topic, topicId, partition } = found;
      // Without a topic id the partition cannot be named to the controller, unless the stored metadata names it.
      if (topicId !== null) this.#folder.noteIncomplete([{ topicId, partition }]);
      else if (!this.#mayLeaveOut) throw error;
      if (topicId !== null) this.#unopened.set(folder, { topic, topicId, partition });
      await this.#leaveOut(folder, error);
      this.#ports.logger.error("cannot open a partition directory; serving the other partitions", {
        folder,
        why: error.message,
      });
      return null;
    }
  }

  async #leaveOut(folder: string, error: TidemarkError): Promise<void> {
    this.#folder.noteOpened(folder, { isOpen: false });
    if (error.code === "DISK_FAILED" && !this.#failedSinceMs.has(folder)) {
      this.#failedSinceMs.set(folder, this.#ports.clock.monotonic());
    }
    await this.#shared.files.forgetFolder(folder);
  }

  /** Null for a folder without a topic id: no record was ever written there. It is set aside. */
  async #recoverOne(found: PartitionFolder, config: LogConfig): Promise<StoredPartition | null> {
    const { folder, topic, partition, topicId, summary } = found;
    if (topicId === null) {
      if (this.wal.mayHaveEntries(folder)) await this.wal.releaseLog(folder, { mayGiveUp: true });
      const aside = await this.#folder.setAside(folder, null);
      this.#ports.logger.warn("partition directory has no topic id; moved aside as a stray directory", {
        folder,
        aside,
      });
      return null;
    }
    const known = { wasOpened: this.#folder.wasOpened(folder), checkpoint: this.#folder.checkpointOf(folder) };
    const { isUnchecked, ...previous } = previousRunOf(this.#folder, known);
    const mayBeTorn = this.#folder.mayBeTorn && known.wasOpened;
    const opening = { config, ...previous, mayBeTorn, isIdKnown: true, summary };
    const { mayLackSynced, ...stored } = await this.#open({ topic, topicId, partition }, opening);
    if (mayLackSynced) this.#folder.ruleOutTear({ topicId, partition });
    if (!stored.isDamaged && !isUnchecked) return stored;
    this.#folder.noteDamage(folder);
    this.#folder.noteIncomplete([{ topicId, partition }], { isTorn: !mayLackSynced });
    return { ...stored, isDamaged: true };
  }

  async open(name: StoredName, config: LogConfig, options: ReopenOptions = {}): Promise<StoredPartition> {
    const folder = folderOf(name.topic, name.partition);
    const wasNotedIncomplete = this.#unopened.get(folder)?.topicId === name.topicId;
    const stored = await this.#openAfterStart(name, config, options);
    if (!stored.isDamaged) return stored;
    // After a crash, a high watermark above the recovered log end would mark new records as committed.
    await this.#folder.writeCheckpoints([]);
    if (wasNotedIncomplete) await this.#folder.forgetDamageOnceReported(folder, name);
    return stored;
  }

  async #openAfterStart(name: StoredName, config: LogConfig, options: ReopenOptions): Promise<StoredPartition> {
    const hasFailed = this.#failedSinceMs.has(folderOf(name.topic, name.partition));
    try {
      return await this.#openOrReplace(name, { config, isCleanStart: false, hasFailed }, options);
    } catch (error) {
      // A first I/O error stops the broker if the controller still relies on this replica.
      const isHarmless = hasFailed || options.mayDiscard === true;
      if (!isTidemarkError(error) || error.code !== "DISK_FAILED" || !isHarmless) throw error;
      throw new TidemarkError("LOG_CORRUPT", error.message, { cause: error });
    }
  }

  async #openOrReplace(name: StoredName, opening: Opening, { mayDiscard }: ReopenOptions): Promise<StoredPartition> {
    try {
      return await this.#open(name, opening);
    } catch (error) {
      if (!isTidemarkError(error) || error.code === "DISK_FULL" || error.code === "FILE_REFUSED") throw error;
      const folder = folderOf(name.topic, name.partition);
      await this.#leaveOut(folder, error);
      const failedMs = this.#ports.clock.monotonic() - (this.#failedSinceMs.get(folder) ?? 0);
      if (mayDiscard !== true || (error.code === "DISK_FAILED" && failedMs < TRANSIENT_MS_MAX)) throw error;
      return await this.#replace(name, { config: opening.config, why: error.message });
    }
  }

  /** Replaces a directory that cannot be opened with an empty one. The quarantine keeps what fits of its files. */
  async #replace(name: StoredName, { config, why }: { config: LogConfig; why: string }): Promise<StoredPartition> {
    const folder = folderOf(name.topic, name.partition);
    this.#ports.logger.warn("cannot open a partition directory; replicating the partition again", { folder, why });
    if (this.wal.mayHaveEntries(folder)) await this.wal.releaseLog(folder, { mayGiveUp: true });
    const content = await readOrDamaged(this.#ports.disk, `${folder}/${METADATA_NAME}`);
    const topicId = content === null ? null : decodePartitionMetadata(content);
    // The records of another topic may be their only copy.
    if (!isDamagedCopy(topicId, { of: name.topicId }) && topicId !== name.topicId) {
      await this.#folder.setAside(folder, topicId);
    } else if (!(await this.#keepIfLate(folder, name))) {
      await this.#quarantine(folder);
      await this.#folder.removePartition(folder, name.topicId);
    }
    this.#unopened.set(folder, name);
    return await this.#open(name, { config, isCleanStart: false });
  }

  async #quarantine(folder: string): Promise<void> {
    const names = await this.#ports.disk.list(folder).catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      return [];
    });
    // In reverse order the small files come first, then the newest segments.
    for (const name of names.toReversed()) await this.#shared.quarantine.keep(folder, { name });
  }

  async #open(name: StoredName, opening: Opening): Promise<OpenedPartition> {
    const { topic, topicId, partition } = name;
    const folder = folderOf(topic, partition);
    if (opening.hasFailed === true && opening.isIdKnown !== true) await this.#folder.restoreTopicId(folder, topicId);
    if (this.wal.mayHaveEntries(folder)) await this.wal.releaseLog(folder, { mayGiveUp: false });
    const known = this.#folder.checkpointOf(folder);
    const stored = (known?.topicId ?? topicId) === topicId ? known : null;
    const checkpoint = stored && checkpointForRecovery(stored);
    const { disk, clock, logger, setAside } = this.#ports;
    const shared = this.#shared;
    const { log, recovery } = await PartitionLog.open({
      disk,
      clock,
      logger,
      ...opening,
      folder,
      topicId,
      checkpoint,
      isNewerThanCheckpoint: known === null && !this.#folder.hasLostCheckpoints,
      isOfThisVersion: !this.#folder.hasOlderVersionRun,
      keepStranded: setAside && ((batches) => setAside.pending.keep(name, batches)),
      shared,
    });
    this.#folder.noteOpened(folder, { isOpen: true });
    this.#forgetFailure(folder);
    const promised = stored?.highWatermark ?? FIRST_OFFSET;
    const contradictsCheckpoint = log.logEnd < promised || (stored !== null && hasImpossibleStart(stored));
    const isDamaged = recovery.isDamaged || contradictsCheckpoint;
    const opened = checkpointAfterRecovery(log, stored);
    const mayLackSynced =
      (recovery.isDamaged && recovery.isTorn !== true) ||
      contradictsCheckpoint ||
      (known !== null && stored?.isVerified !== true) ||
      opened.missingEnd !== undefined ||
      log.damage.ranges.length > 0;
    this.#folder.noteCheckpoint(folder, opened);
    if (recovery.cutBytes > 0 || isDamaged) {
      logger.warn("log truncated during recovery", {
        folder,
        ...recovery,
        logEnd: log.logEnd,
        highWatermark: promised,
      });
    }
    const { highWatermark, missingEnd, isStartConfirmed, lastDeleted } = opened;
    const marks = { highWatermark, missingEnd, isStartConfirmed, lastDeleted };
    return { topic, topicId, partition, log, ...marks, isDamaged, mayLackSynced };
  }

  #forgetFailure(folder: string): void {
    this.#failedSinceMs.delete(folder);
    this.#unopened.delete(folder);
  }

  async markFailed(name: StoredName): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    this.#folder.noteOpened(folder, { isOpen: false });
    await new LogFolder(this.#shared, { path: folder, topicId: name.topicId }).markDamaged();
  }

  async reopen(name: StoredName, config: LogConfig, options: ReopenOptions = {}): Promise<StoredPartition | null> {
    const folder = folderOf(name.topic, name.partition);
    const { syncedEnd, leaderEpochMax } = options;
    if (syncedEnd !== undefined) this.#lowerRecoveryPoint(folder, syncedEnd);
    let stored: StoredPartition | null = null;
    try {
      stored = await this.#openOrReplace(
        name,
        { config, isCleanStart: false, hasFailed: true, leaderEpochMax },
        options,
      );
      // Recovery may have lowered the checkpoint, which must be durable before other records reuse those offsets.
      await this.#folder.writeCheckpoints([]);
      const error = leaderEpochMax === undefined ? null : newerEpochError(stored.log, leaderEpochMax);
      if (error !== null) throw error;
      await this.#ports.disk.remove(`${folder}/${DAMAGE_NAME}`);
      this.#ports.logger.info("replica is online again after a storage error", { folder });
      return stored;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      await stored?.log.close({ isDoomed: true });
      this.#folder.noteOpened(folder, { isOpen: false });
      this.#ports.logger.error("recovery of a failed replica failed; retrying", { folder, why: error.message });
      return null;
    }
  }

  #lowerRecoveryPoint(folder: string, syncedEnd: Offset): void {
    const known = this.#folder.checkpointOf(folder);
    if (known === null) return;
    const recoveryPoint = lowerOffset(known.recoveryPoint, higherOffset(syncedEnd, known.logStart));
    this.#folder.noteCheckpoint(folder, { ...known, recoveryPoint, syncedEnd: FIRST_OFFSET });
  }

  async remove(name: StoredName | ComparedReplica, keepFrom?: Offset): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    await this.#orLeave(name, async () => {
      if (!(await this.#keepIfLate(folder, name, keepFrom))) await this.#folder.removePartition(folder, name.topicId);
    });
  }

  async #keepIfLate(folder: string, name: StoredName | ComparedReplica, keepFrom?: Offset): Promise<boolean> {
    const rename = (to: string): Promise<void> => this.#folder.rename(folder, to);
    return (await this.#ports.setAside?.keepRemoved(name, rename, keepFrom)) === true;
  }

  unopened(topicId: TopicId): StoredName[] {
    return [...this.#unopened.values()].filter((name) => name.topicId === topicId);
  }

  async removeUnopened(name: StoredName): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    if (this.#unopened.get(folder)?.topicId !== name.topicId) return;
    try {
      await this.remove(name);
    } catch (error) {
      // The error that kept the directory from being opened may last, and would stop the broker after every start.
      if (!isTidemarkError(error)) throw error;
      this.#ports.logger.error("cannot rename a partition directory", { folder, why: error.message });
    }
  }

  async setAside(name: StoredName): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    await this.#orLeave(name, () => this.#folder.setAside(folder, name.topicId));
  }

  /** A folder that cannot be moved stays where it is. This broker does not serve it, and the next start tries again. */
  async #orLeave({ topic, topicId, partition }: StoredName, move: () => Promise<unknown>): Promise<void> {
    const folder = folderOf(topic, partition);
    try {
      if (this.wal.mayHaveEntries(folder)) await this.wal.releaseLog(folder, { mayGiveUp: true });
      await move();
      this.#forgetFailure(folder);
    } catch (error) {
      if (error instanceof LostCopyLeft) this.#unopened.set(folder, { topic, topicId, partition });
      else if (!isRefusal(error)) throw error;
      this.#folder.noteOpened(folder, { isOpen: false });
      this.#ports.logger.error("cannot rename a partition directory", { folder, why: error.message });
    }
  }

  async checkpoint(partitions: readonly CheckpointSource[]): Promise<void> {
    // An fsync that succeeded beside the failed one may have moved the recovery point of a failed log.
    const healthy = partitions.values().filter(({ log }) => !log.hasFailed);
    const checkpoints = healthy.map(({ highWatermark, missingEnd, log, start }) => {
      const checkpoint: PartitionCheckpoint = {
        topicId: log.topicId,
        recoveryPoint: log.recoveryPoint,
        syncedEnd: log.syncedEnd,
        logStart: start?.toStore ?? log.keptStart,
        highWatermark,
        missingEnd,
        cleanedEnd: log.compaction.cleanedEnd,
        isVerified: true,
        isStartConfirmed: start?.isConfirmed ?? true,
        lastDeleted: start?.lastDeleted,
      };
      return [log.folder, checkpoint] as const;
    });
    await this.#folder.writeCheckpoints(checkpoints);
  }

  get diskWaits(): SharedStorage["diskWaits"] {
    return this.#shared.diskWaits;
  }

  get syncDelays(): SharedStorage["syncDelays"] {
    return this.#shared.syncDelays;
  }

  get backgroundSync(): BackgroundSync {
    return this.#shared.backgroundSync;
  }

  get quarantine(): Quarantine {
    return this.#shared.quarantine;
  }

  async closeUnused(): Promise<void> {
    await this.#shared.files.closeUnused();
  }

  beginShutdown(logsAtOnce: number): void {
    this.#shared.beginShutdown(logsAtOnce);
  }

  /** Closes every file. */
  async close(): Promise<void> {
    await this.#shared.close();
  }
}
