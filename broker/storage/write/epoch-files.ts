import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import { type LogConfig, mustSync } from "../log-config.ts";
import type { LogFolder } from "../log-folder.ts";
import type { RecoveredState } from "../recovery/decide/state-plan.ts";

export interface EpochLog {
  readonly folder: LogFolder;
  readonly epochs: LeaderEpochCache;
  readonly config: LogConfig;
}

/** The leader epochs at one version of the log's cache. −1: older than any version in this process. */
interface Snapshot {
  readonly epochs: LeaderEpochCache;
  readonly version: number;
}

/**
 * Stores a log's leader epochs in two files (ADR 8): the *copy*, which has a checksum and is overwritten in place, and
 * the *checkpoint*, which is replaced atomically. A save has two steps: it syncs the copy, and then gives the
 * checkpoint the same epochs. No call needs a turn of the log, but none may overlap a truncation.
 */
export class EpochFiles {
  readonly #log: EpochLog;
  /** Whether the epochs of records differ from those in the files. */
  areDirty: boolean;
  /** The version that is durable in both files; −1 before this process has saved one. */
  #savedVersion = -1;
  /** The version that the copy has in the page cache; −1 before this process has written it. */
  #copiedVersion = -1;
  /** The version for which `prepareWrite` has completed. */
  #writableVersion = -1;
  /** What the checkpoint has. Null if it is missing or damaged. */
  #checkpointed: LeaderEpochCache | null;
  /** What an earlier process has left only in the copy. It may not have synced it. */
  #inherited: Snapshot | null = null;
  /** What the first step of a save has synced, until the second step ends. */
  #halfSaved: Snapshot | null = null;
  /** Only the copy may have the epoch of a batch that was acknowledged as synced, even if syncing has since ended. */
  #isCopyRequired = false;
  #step: Promise<void> | null = null;
  #copying: Promise<void> | null = null;

  constructor(log: EpochLog, { areEpochsDirty, checkpointedEpochs, unsavedEpochs }: RecoveredState) {
    this.#log = log;
    this.areDirty = areEpochsDirty;
    this.#checkpointed = checkpointedEpochs;
    if (unsavedEpochs === undefined) return;
    this.#isCopyRequired = mustSync(log.config);
    this.#inherited = { epochs: unsavedEpochs, version: unsavedEpochs.equals(log.epochs) ? log.epochs.version : -1 };
  }

  get mustSave(): boolean {
    return this.#savedVersion !== this.#log.epochs.version;
  }

  get checkpointed(): LeaderEpochCache | null {
    return this.#checkpointed;
  }

  get isCopying(): boolean {
    return this.#copying !== null;
  }

  /**
   * No record may be written while this is true. Recovery could not tell the first batch of an epoch that is not in the
   * copy from a batch whose epoch is damaged.
   */
  get mustPrepareWrite(): boolean {
    return this.#writableVersion !== this.#log.epochs.version;
  }

  async prepareWrite(): Promise<void> {
    const { epochs, folder } = this.#log;
    if (this.#mustSyncDirectoryFirst) await folder.syncEntries();
    while (this.#copiedVersion !== epochs.version || this.#hasLowerEpochs) {
      if (this.#hasLowerEpochs || (this.#copying === null && this.#mustCheckpointFirst)) await this.#nextStep();
      else await this.#copy();
    }
    this.#writableVersion = epochs.version;
  }

  /** A truncation has removed a stored epoch. Recovery would take batches of an earlier epoch there for damage. */
  get #hasLowerEpochs(): boolean {
    const { epochs } = this.#log;
    const stored = this.#checkpointed?.entries() ?? [];
    return stored.some(([epoch, start]) => epochs.epochAt(start) >= 0 && epochs.epochAt(start) < epoch);
  }

  /** A power loss can tear an overwrite of the copy, so the checkpoint must have the copy's epochs before that. */
  get #mustCheckpointFirst(): boolean {
    const isUnsaved = (this.#step ?? this.#halfSaved ?? this.#inherited) !== null;
    return isUnsaved && (this.#isCopyRequired || mustSync(this.#log.config));
  }

  /** For the same reason: an earlier process may have renamed the checkpoint without syncing the directory. */
  get #mustSyncDirectoryFirst(): boolean {
    return this.#copiedVersion < 0 && (this.#checkpointed?.size ?? 0) > 0 && mustSync(this.#log.config);
  }

  /** Makes the current epochs durable in both files. */
  async save(): Promise<void> {
    const { version } = this.#log.epochs;
    while (this.#savedVersion < version) await this.#nextStep();
  }

  /**
   * Makes the current epochs durable for records that are about to count as synced. Clients wait for that in a synced
   * log, so there the copy is enough: the checkpoint would triple the disk writes that follow a failover.
   */
  async sync(): Promise<void> {
    const { version } = this.#log.epochs;
    while (this.#savedVersion < version && !this.#isSyncedInCopy(version)) await this.#nextStep();
    this.#isCopyRequired ||= this.#savedVersion < version;
  }

  #isSyncedInCopy(version: number): boolean {
    const isUnchanged = this.#halfSaved?.version === this.#copiedVersion && this.#copying === null;
    return mustSync(this.#log.config) && isUnchanged && this.#copiedVersion >= version;
  }

  /** Like `save`, also if the current epochs count as saved. */
  async write(): Promise<void> {
    while (this.#step !== null) await this.#step;
    this.areDirty = false;
    this.#savedVersion = -1;
    await this.save();
  }

  /** Like `write`, for a damaged file: it also repeats the first step of a save that is half done. */
  async rewrite(): Promise<void> {
    while ((this.#step ?? this.#halfSaved) !== null) await this.#nextStep();
    await this.write();
  }

  #nextStep(): Promise<void> {
    this.#step ??= (this.#halfSaved === null ? this.#syncCopy() : this.#writeCheckpoint(this.#halfSaved)).finally(
      () => (this.#step = null),
    );
    return this.#step;
  }

  /** Recovery takes equal files for saved, so the checkpoint gets no epoch that began after the copy was written. */
  async #writeCheckpoint({ epochs, version }: Snapshot): Promise<void> {
    await this.#log.folder.writeEpochs(epochs);
    this.#checkpointed = epochs;
    this.#savedVersion = version;
    this.#halfSaved = null;
    this.#isCopyRequired = false;
  }

  async #syncCopy(): Promise<void> {
    if (this.#mustSyncDirectoryFirst) await this.#log.folder.syncEntries();
    while (this.#copying !== null) await this.#copying;
    const snapshot = this.#inherited ?? { epochs: this.#log.epochs.copy(), version: this.#log.epochs.version };
    const written = Promise.withResolvers<void>();
    const synced = this.#log.folder.syncEpochsCopy(snapshot.epochs, written.resolve);
    // The first record of a new epoch waits for this write, but not for the fsync.
    this.#copying = this.#trackCopy(Promise.race([written.promise, synced]), snapshot.version);
    try {
      await this.#copying;
      await synced;
    } catch (error) {
      // A failed fsync can revert the copy. Recovery would then take the first batch of the newest epoch for damage.
      this.#copiedVersion = this.#writableVersion = -1;
      while (this.#copiedVersion !== this.#log.epochs.version) await this.#copy();
      throw error;
    }
    this.#inherited = null;
    this.#halfSaved = snapshot;
  }

  #copy(): Promise<void> {
    const { folder, epochs } = this.#log;
    this.#inherited = null;
    return (this.#copying ??= this.#trackCopy(folder.writeEpochsCopy(epochs), epochs.version));
  }

  async #trackCopy(write: Promise<void>, version: number): Promise<void> {
    try {
      await write;
      this.#copiedVersion = version;
    } finally {
      this.#copying = null;
    }
  }
}
