import { DAMAGE_NAME } from "./storage/file-names.ts";
import { LogFolder } from "./storage/log-folder.ts";
import type { Clock } from "#base/clock.ts";
import { concernsOneFolder, isRefusal, isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { TimeSlices } from "#base/time-slices.ts";
import type { Disk } from "#ports/disk.ts";
import type { FileRoom } from "#ports/file-room.ts";
import type { CheckpointSource, LogStore, StoredName, StoredPartition } from "./replication/log-store.ts";
import { type DataFolder, folderOf, type PartitionFolder } from "./storage/data-folder.ts";
import type { LogConfig } from "./storage/log-config.ts";
import type { OpenOptions } from "./storage/open-options.ts";
import { PartitionLog } from "./storage/partition-log.ts";
import { SharedStorage } from "./storage/shared-storage.ts";

/** Logs that are opened at the same time: enough to keep the disk busy, few enough to bound memory. */
const OPENED_AT_ONCE = 8;

export interface LogFoldersPorts {
  readonly disk: Disk;
  readonly fileRoom?: FileRoom;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Opening = Pick<OpenOptions, "config" | "isCleanStart" | "isIdKnown" | "summary" | "hasFailed">;

/** The partitions of one data folder, for replication to open, remove and checkpoint. */
export class LogFolders implements LogStore {
  readonly #ports: LogFoldersPorts;
  readonly #folder: DataFolder;
  readonly #shared: SharedStorage;
  readonly #mayLeaveOut: boolean;

  constructor(
    ports: LogFoldersPorts,
    folder: DataFolder,
    {
      mayLeaveOut = false,
      onFailure = () => undefined,
    }: {
      /**
       * Recovery may leave out a partition that cannot be opened: the caller notices that it is missing, and tells the
       * controller.
       */
      mayLeaveOut?: boolean;
      /** The disk failed to keep records of a log that nobody was using at that moment. */
      onFailure?: (folder: string, error: unknown) => void;
    } = {},
  ) {
    this.#ports = ports;
    this.#folder = folder;
    this.#mayLeaveOut = mayLeaveOut;
    this.#shared = new SharedStorage(ports.disk, { fileRoom: ports.fileRoom, slices: new TimeSlices(ports.clock) });
    this.#shared.files.onFailure = (error, path) => onFailure(path.slice(0, path.indexOf("/")), error);
  }

  async recover(configOf: (topic: string) => LogConfig): Promise<StoredPartition[]> {
    const folders = await this.#folder.partitions();
    const stored: StoredPartition[] = [];
    for (let from = 0; from < folders.length; from += OPENED_AT_ONCE) {
      const opened = await Promise.all(
        folders.slice(from, from + OPENED_AT_ONCE).map((found) => this.#recoverIfSound(found, configOf(found.topic))),
      );
      for (const partition of opened) if (partition !== null) stored.push(partition);
    }
    return stored;
  }

  /** Null for a folder that cannot be opened. It stays as it is, and this broker does not serve its partition. */
  async #recoverIfSound(found: PartitionFolder, config: LogConfig): Promise<StoredPartition | null> {
    try {
      if (found.refusal !== null) throw found.refusal;
      return await this.#recoverOne(found, config);
    } catch (error) {
      if (!this.#mayLeaveOut || !concernsOneFolder(error)) throw error;
      const { folder } = found;
      this.#folder.noteOpened(folder, { isOpen: false });
      this.#ports.logger.error("a partition's folder cannot be opened; the others are served", {
        folder,
        why: error.message,
      });
      return null;
    }
  }

  /** Null for a folder without a topic id: no record was ever written there. It is set aside. */
  async #recoverOne(found: PartitionFolder, config: LogConfig): Promise<StoredPartition | null> {
    const { folder, topic, partition, topicId, summary } = found;
    if (topicId === null) {
      const aside = await this.#folder.setAside(folder, null);
      this.#ports.logger.warn("a folder without a topic id is kept aside", { folder, aside });
      return null;
    }
    const isCleanStart = this.#folder.wasCleanlyClosed(folder);
    const stored = await this.#open({ topic, topicId, partition }, { config, isCleanStart, isIdKnown: true, summary });
    if (stored.isDamaged) this.#folder.noteDamage(folder);
    return stored;
  }

  /** Opens a new folder, or one that this process closed before. Neither needs a scan. */
  open(name: StoredName, config: LogConfig): Promise<StoredPartition> {
    return this.#open(name, { config, isCleanStart: false });
  }

  async #open(
    name: StoredName,
    { config, isCleanStart, isIdKnown = false, summary, hasFailed = false }: Opening,
  ): Promise<StoredPartition> {
    const folder = folderOf(name.topic, name.partition);
    const checkpoint = this.#folder.checkpointOf(folder);
    const { disk, clock, logger } = this.#ports;
    const { log, recovery } = await PartitionLog.open({
      disk,
      clock,
      logger,
      config,
      isCleanStart,
      isIdKnown,
      summary,
      hasFailed,
      folder,
      topicId: name.topicId,
      checkpoint,
      shared: this.#shared,
    });
    this.#folder.noteOpened(folder, { isOpen: true });
    const highWatermark = checkpoint?.highWatermark ?? FIRST_OFFSET;
    const isDamaged = recovery.isDamaged || log.logEnd < highWatermark;
    this.#folder.lowerMarks(folder, log.logEnd);
    if (recovery.cutBytes > 0 || isDamaged) {
      this.#ports.logger.warn("a log was cut at recovery", { folder, ...recovery, logEnd: log.logEnd, highWatermark });
    }
    const { topic, topicId, partition } = name;
    return { topic, topicId, partition, log, highWatermark, isDamaged };
  }

  async markFailed(name: StoredName): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    this.#folder.noteOpened(folder, { isOpen: false });
    await new LogFolder(this.#shared, { path: folder, topicId: name.topicId }).markDamaged();
  }

  async reopen(name: StoredName, config: LogConfig): Promise<StoredPartition | null> {
    const folder = folderOf(name.topic, name.partition);
    let stored: StoredPartition | null = null;
    try {
      stored = await this.#open(name, { config, isCleanStart: false, hasFailed: true });
      // Recovery may have lowered the checkpoint, which must be durable before other records take those offsets.
      await this.#folder.writeCheckpoints([]);
      await this.#ports.disk.remove(`${folder}/${DAMAGE_NAME}`);
      this.#ports.logger.info("a replica is online again after a storage error", { folder });
      return stored;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      await stored?.log.close({ isDoomed: true });
      this.#folder.noteOpened(folder, { isOpen: false });
      this.#ports.logger.error("a failed replica cannot be recovered; retrying", { folder, why: error.message });
      return null;
    }
  }

  async remove(name: StoredName): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    await this.#orLeave(folder, () => this.#folder.removePartition(folder, name.topicId));
  }

  async setAside(name: StoredName): Promise<void> {
    const folder = folderOf(name.topic, name.partition);
    await this.#orLeave(folder, () => this.#folder.setAside(folder, name.topicId));
  }

  /** A folder that cannot be moved stays where it is. This broker does not serve it, and the next start tries again. */
  async #orLeave(folder: string, move: () => Promise<unknown>): Promise<void> {
    try {
      await move();
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#folder.noteOpened(folder, { isOpen: false });
      this.#ports.logger.error("a folder cannot be moved out of the way", { folder, why: error.message });
    }
  }

  async checkpoint(partitions: readonly CheckpointSource[]): Promise<void> {
    // An fsync that succeeded beside the failed one may have moved the recovery point of a failed log.
    const healthy = partitions.values().filter(({ log }) => !log.hasFailed);
    const checkpoints = healthy.map(({ highWatermark, log, start }) => {
      const { folder, recoveryPoint, compaction } = log;
      const logStart = start?.toStore ?? log.keptStart;
      return [folder, { recoveryPoint, logStart, highWatermark, cleanedEnd: compaction.cleanedEnd }] as const;
    });
    await this.#folder.writeCheckpoints(checkpoints);
  }

  async closeUnused(): Promise<void> {
    await this.#shared.files.closeUnused();
  }

  /** Closes every file. */
  async close(): Promise<void> {
    await this.#shared.close();
  }
}
