import { TidemarkError } from "#base/errors.ts";
import { type Offset, type TopicId } from "#base/ids.ts";
import { DONE, NO_BYTES } from "#base/empty.ts";
import { replaceFile, swapFile } from "#ports/disk.ts";
import { orUnreadable, readStored } from "#ports/stored-file.ts";
import {
  CHECKED_SUFFIX,
  CLEANED_SUFFIX,
  CUT_NAME,
  DAMAGE_NAME,
  DELETED_SUFFIX,
  EPOCHS_NAME,
  indexNames,
  logName,
  METADATA_NAME,
  segmentNames,
  snapshotName,
  SUPERSEDED_NAME,
  SWAP_SUFFIX,
} from "./files/file-names.ts";
import { overwriteFile, type OverwriteOptions } from "./files/overwrite.ts";
import { LeaderEpochCache } from "./leader-epoch-cache.ts";
import { decodePartitionMetadata, encodePartitionMetadata, hasSyncedId } from "./files/partition-metadata.ts";
import type { KnownProducers } from "./producers/producer-rebuild.ts";
import { decodeSnapshot } from "./producers/producer-snapshot.ts";
import type { ProducerStates } from "./producers/producer-state.ts";
import {
  type Cut,
  decodeMark,
  encodeMarkCopy,
  encodeMarkText,
  type Mark,
  supersededOf,
} from "./recovery/decide/log-marks.ts";
import { Segment } from "./segment.ts";
import type { SharedStorage } from "./shared-storage.ts";

type MarkName = typeof CUT_NAME | typeof SUPERSEDED_NAME;

/** Everything in a partition's folder besides the contents of its segments. */
export class LogFolder {
  readonly path: string;
  readonly shared: SharedStorage;
  readonly topicId: TopicId;
  /** The last write of `damaged-ranges` has failed, so the file may lack a range. */
  hasUnstoredDamage = false;
  /** Whether `partition.metadata` is known to be synced. */
  #isIdSynced = false;
  /** The directory has no segment, and a power loss cannot bring one back. */
  #isUnused = false;
  #areEntriesDirty = true;
  #entriesSync: Promise<void> = DONE;
  /** See SharedStorage.noteFolder. */
  #noted = 0;

  constructor(shared: SharedStorage, options: { path: string; topicId: TopicId }) {
    this.shared = shared;
    this.path = options.path;
    this.topicId = options.topicId;
  }

  /**
   * Names of the files. Makes the folder, with its topic id, when it is missing; refuses one of another topic.
   * `isIdKnown`: the caller has just read the topic id in this folder.
   */
  async open({ isIdKnown = false } = {}): Promise<string[]> {
    const names = await this.list();
    const found = isIdKnown ? this.topicId : await this.#storedId(names);
    if (found !== null && found !== this.topicId) {
      throw new TidemarkError("LOG_CORRUPT", `${this.path} holds topic id ${found}, not ${this.topicId}`);
    }
    const holdsRecords = names.some((name) => name.endsWith(".log"));
    if (found === null && holdsRecords) {
      throw new TidemarkError(
        "LOG_CORRUPT",
        `${this.#at(METADATA_NAME)} is unreadable, so the topic of this log is unknown`,
      );
    }
    if (found === null) await this.#create();
    this.found({ isIdSynced: hasSyncedId(names), isUnused: names.every((name) => name === METADATA_NAME) });
    return names;
  }

  /** In the place of `open`, for a folder that is known to be there with its topic id. */
  found({ isIdSynced, isUnused }: { isIdSynced: boolean; isUnused: boolean }): void {
    this.#isIdSynced = isIdSynced;
    this.#isUnused = isUnused;
    this.#noted = this.shared.noteFolder();
  }

  async #storedId(names: readonly string[]): Promise<TopicId | null> {
    const content = names.includes(METADATA_NAME) ? await readStored(this.shared.disk, this.#at(METADATA_NAME)) : null;
    return content === null ? null : decodePartitionMetadata(content);
  }

  async #create(): Promise<void> {
    const { disk } = this.shared;
    await disk.makeFolder(this.path);
    await overwriteFile(disk, this.#at(METADATA_NAME), encodePartitionMetadata(this.topicId));
  }

  /** A segment that begins at `baseOffset`; its file is made at its first write. */
  newSegment(baseOffset: Offset, nowMs: number): Segment {
    return new Segment(this.shared, {
      folder: this.path,
      baseOffset,
      endOffset: baseOffset,
      isNew: true,
      nowMs,
    });
  }

  /**
   * Creates a segment's file. The topic id is durable before that, so that records never lie in a folder without one.
   * For the first segment, the copy in the broker's checkpoint is enough (docs/adr/0071).
   */
  async prepare(segment: Segment): Promise<void> {
    const needsNoSync = this.#isUnused && this.shared.hasStoredTopicId(this.path, this.topicId);
    this.#isUnused = false;
    if (!needsNoSync) {
      if (!this.#isIdSynced) await this.#syncTopicId();
      // No segment is begun before those in front of it can be found again: a power cut never leaves a hole.
      await this.syncEntries();
    }
    await this.shared.files.use(segment.path, { create: true }, async () => undefined);
    // Only now: a sync of the folder before the file was there would have said nothing of it.
    this.#areEntriesDirty = true;
    segment.isOnDisk = true;
  }

  async #syncTopicId(): Promise<void> {
    // Written again: the disk may have lost it since, without an error.
    await this.#write(METADATA_NAME, encodePartitionMetadata(this.topicId));
    await this.syncName();
    this.#isIdSynced = true;
    this.#isUnused = false;
  }

  /** Makes the directory itself findable after a power loss. */
  async syncName(): Promise<void> {
    if (!this.#isIdSynced) await this.shared.syncFolderName(this.#noted);
  }

  /** Files may have been created. */
  entriesChanged(): void {
    this.#areEntriesDirty = true;
  }

  /** Makes created files findable after a power cut, if any were. */
  async syncEntries(): Promise<void> {
    if (this.#areEntriesDirty) {
      this.#areEntriesDirty = false;
      this.#entriesSync = this.#entriesSync.then(() => this.shared.disk.syncFolder(this.path));
    }
    // A caller that finds nothing to do waits for the sync that another one began.
    await this.#entriesSync;
  }

  /** Removes a segment for good, its `.log` durably first: what is left over of it then means nothing. */
  async removeSegment(segment: Segment): Promise<void> {
    this.#forgetIndexes(segment);
    if (segment.isOnDisk) {
      await this.shared.removeFile(segment.path);
      await this.shared.disk.syncFolder(this.path);
    }
    for (const { path } of segment.indexFiles) await this.shared.removeFile(path);
  }

  /**
   * Takes a segment out of the log by renaming its files, the `.log` durably first. Resolves to what removes them.
   * Segments go one by one, the oldest first, so that a crash never leaves a hole.
   */
  async renameSegment(segment: Segment): Promise<() => Promise<void>> {
    const { disk, files } = this.shared;
    const { baseOffset } = segment;
    this.#forgetIndexes(segment);
    const names = [...segmentNames(baseOffset), snapshotName(baseOffset)];
    const present = new Set(await disk.list(this.path));
    const renamed: string[] = [];
    for (const name of names) {
      if (!present.has(name)) continue;
      await files.forget(this.#at(name));
      await disk.rename(this.#at(name), this.#at(name + DELETED_SUFFIX));
      if (name.endsWith(".log")) await disk.syncFolder(this.path);
      renamed.push(name + DELETED_SUFFIX);
    }
    return async () => {
      for (const name of renamed) await disk.remove(this.#at(name));
    };
  }

  /**
   * Puts the segment whose `.cleaned` files stand synced at `baseOffset` in the place of `sources`, which begin there.
   * Once it has its `.swap` name for good, recovery finishes what a crash leaves; before, it undoes it.
   */
  async swapIn(baseOffset: Offset, sources: readonly Segment[]): Promise<void> {
    const log = logName(baseOffset);
    await this.renameDurably(log + CLEANED_SUFFIX, log + SWAP_SUFFIX);
    for (const source of sources) {
      this.#forgetIndexes(source);
      for (const { path } of [source, ...source.indexFiles]) await this.shared.removeFile(path);
    }
    // Or a power cut could leave the old indexes beside the new records.
    await this.shared.disk.syncFolder(this.path);
    const present = new Set(await this.list());
    for (const name of indexNames(baseOffset)) {
      if (present.has(name + CLEANED_SUFFIX))
        await this.shared.disk.rename(this.#at(name + CLEANED_SUFFIX), this.#at(name));
    }
    await this.renameDurably(log + SWAP_SUFFIX, log);
  }

  #forgetIndexes(segment: Segment): void {
    for (const file of segment.indexFiles) this.shared.indexes.forget(file);
  }

  /** Closes the files of `segments`. */
  async closeFiles(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) {
      this.#forgetIndexes(segment);
      await this.shared.files.forget(segment.path);
      for (const { path } of segment.indexFiles) await this.shared.files.forget(path);
    }
  }

  /** Removes the `.cleaned` files of a segment that is not wanted any more. */
  async removeCleaned(baseOffset: Offset): Promise<void> {
    for (const name of segmentNames(baseOffset)) await this.remove(name + CLEANED_SUFFIX);
  }

  async renameDurably(from: string, to: string): Promise<void> {
    await this.shared.disk.rename(this.#at(from), this.#at(to));
    await this.shared.disk.syncFolder(this.path);
  }

  async list(): Promise<string[]> {
    return await this.shared.disk.list(this.path);
  }

  async remove(name: string): Promise<void> {
    await this.shared.disk.remove(this.#at(name));
  }

  /** Writes and syncs producer state as of `at`. */
  async writeSnapshot(at: Offset, content: Uint8Array): Promise<void> {
    await this.#write(snapshotName(at), content);
  }

  /** As `writeSnapshot`, for a snapshot that recovery keeps: the file gets its name only after its fsync. */
  async swapSnapshot(at: Offset, content: Uint8Array): Promise<void> {
    await swapFile(this.shared.disk, this.#at(snapshotName(at)), content);
    this.#areEntriesDirty = true;
  }

  async removeSnapshot(at: Offset): Promise<void> {
    await this.remove(snapshotName(at));
  }

  /** Null when missing or damaged. */
  async readSnapshot(at: Offset, nowMs: number): Promise<ProducerStates | null> {
    const content = await this.#read(snapshotName(at));
    const states = content === null ? null : decodeSnapshot(content, nowMs);
    // The CRC does not cover the file's name.
    return states?.isBelow(at) === true ? states : null;
  }

  /**
   * The newest readable one of the states at `snapshots`, which rise, from `from` to `to`. A transaction that was open
   * then may have ended below `supersededEnd` with a marker that compaction has removed: such a state would keep it
   * open for ever, and is passed over.
   */
  async newestSnapshot(
    snapshots: readonly Offset[],
    range: { readonly from: Offset; readonly to?: Offset; readonly supersededEnd?: Offset; readonly nowMs: number },
  ): Promise<KnownProducers | null> {
    const { from, to = Number.MAX_SAFE_INTEGER, supersededEnd = 0, nowMs } = range;
    for (const upTo of snapshots.toReversed()) {
      if (upTo < from || upTo > to) continue;
      const states = await this.readSnapshot(upTo, nowMs);
      if (states !== null && (upTo >= supersededEnd || !states.hasOpenTransaction)) return { states, upTo };
    }
    return null;
  }

  /** Syncs `partition.metadata` first, so recovery can tell from this file whether that one was synced. */
  async writeEpochs(epochs: LeaderEpochCache): Promise<void> {
    if (!this.#isIdSynced) await this.#syncTopicId();
    await swapFile(this.shared.disk, this.#at(EPOCHS_NAME), epochs.encode());
    this.#areEntriesDirty = true;
    await this.syncEntries();
  }

  /** Null when missing or damaged. */
  async readEpochs(): Promise<LeaderEpochCache | null> {
    const content = await this.#read(EPOCHS_NAME);
    return content === null ? null : LeaderEpochCache.decode(content);
  }

  /** Overwrites the copy of the epochs in place, without a sync. A power loss can tear it: see EpochFiles. */
  async writeEpochsCopy(epochs: LeaderEpochCache): Promise<void> {
    await this.#overwriteEpochsCopy(epochs, {});
  }

  /**
   * Writes the copy again, and syncs it through the same descriptor: an fsync may not report a writeback that failed
   * while the file was closed. Calls `onWritten` before the fsync.
   */
  async syncEpochsCopy(epochs: LeaderEpochCache, onWritten: () => void): Promise<void> {
    await this.#overwriteEpochsCopy(epochs, { mustSync: true, onWritten });
  }

  async #overwriteEpochsCopy(epochs: LeaderEpochCache, options: OverwriteOptions): Promise<void> {
    const path = this.#at(EPOCHS_NAME + CHECKED_SUFFIX);
    const onCreated = (): void => this.entriesChanged();
    await overwriteFile(this.shared.disk, path, epochs.encodeChecked(), { ...options, onCreated });
  }

  /** Null when missing or damaged. */
  async readEpochsCopy(): Promise<LeaderEpochCache | null> {
    const content = await this.#read(EPOCHS_NAME + CHECKED_SUFFIX);
    return content === null ? null : LeaderEpochCache.decodeChecked(content);
  }

  /** Writes a mark that is newer than the broker's checkpoint. */
  async writeCut({ cutAt, until, logStart }: Cut): Promise<void> {
    await this.#writeMark(CUT_NAME, { text: [cutAt, until], copy: [cutAt, until, logStart] });
  }

  /** Says durably that records below `end` have taken the place of others, which are about to go. */
  async writeSuperseded(end: Offset): Promise<void> {
    await this.#writeMark(SUPERSEDED_NAME, { text: [end], copy: [end] });
  }

  /** See {@link supersededOf}. */
  async readSuperseded(): Promise<Offset> {
    return supersededOf(await this.readMark(SUPERSEDED_NAME)).end;
  }

  /** Durably, or the mark could come back and speak of records that were never compacted. */
  async removeSuperseded(): Promise<void> {
    await this.removeMark(SUPERSEDED_NAME);
    await this.shared.disk.syncFolder(this.path);
  }

  /** Says durably that records may be missing: see DataFolder.adopt for when that is forgotten. */
  async markDamaged(): Promise<void> {
    await this.#write(DAMAGE_NAME, new TextEncoder().encode("records may be missing here\n"));
    await this.syncEntries();
  }

  /** Creates an empty file durably. */
  async createMarker(name: string): Promise<void> {
    const file = await this.shared.disk.open(this.#at(name), { create: true });
    if (file === null) throw new TidemarkError("DISK_FAILED", `${this.#at(name)} cannot be written`);
    await file.close();
    this.#areEntriesDirty = true;
    await this.syncEntries();
  }

  async readMark(name: MarkName): Promise<Mark> {
    const text = await orUnreadable(readStored(this.shared.disk, this.#at(name)), NO_BYTES);
    return decodeMark({ text, checked: await this.#read(name + CHECKED_SUFFIX) }, name === CUT_NAME ? 2 : 1);
  }

  /** The copy is removed first: without the original, the copy would restore the value. */
  async removeMark(name: MarkName): Promise<void> {
    await this.remove(name + CHECKED_SUFFIX);
    await this.remove(name);
  }

  async #writeMark(name: MarkName, { text, copy }: { text: Offset[]; copy: Offset[] }): Promise<void> {
    await swapFile(this.shared.disk, this.#at(name + CHECKED_SUFFIX), encodeMarkCopy(copy));
    await replaceFile(this.shared.disk, this.#at(name), encodeMarkText(text));
  }

  /** Null if the file is missing or the disk cannot read it. */
  async #read(name: string): Promise<Uint8Array | null> {
    return await orUnreadable(readStored(this.shared.disk, this.#at(name)), null);
  }

  async #write(name: string, content: Uint8Array): Promise<void> {
    await overwriteFile(this.shared.disk, this.#at(name), content, { mustSync: true });
    this.#areEntriesDirty = true;
  }

  #at(name: string): string {
    return `${this.path}/${name}`;
  }
}
