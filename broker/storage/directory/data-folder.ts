import { type FileProblem, textOf } from "#base/checked-file.ts";
import { isTidemarkError, type TidemarkError } from "#base/errors.ts";
import {
  type BrokerId,
  type Incarnation,
  type Offset,
  type PartitionIndex,
  partitionKey,
  type StorageId,
  type TopicId,
} from "#base/ids.ts";
import { type Logger, silent } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import { CoalescedTask } from "#base/coalesced-task.ts";
import { type Disk, replaceFile, undisturbed } from "#ports/disk.ts";
import type { HostIdentity } from "#ports/host-identity.ts";
import { CLOSED_LOGS_NAME, ClosedLogs, type SummarizedLog } from "../recovery/closed-logs.ts";
import { walFileIdOf } from "../wal/commit-format.ts";
import { type PartitionCheckpoint, partitionOfFolder } from "./checkpoint-format.ts";
import { Checkpoints } from "./checkpoints.ts";
import { CLEAN_STOP_NAME, judgeDirectory, type Judgement } from "./decide/judgement.ts";
import { checkDirectoryFiles, readDirectoryFiles } from "./directory-files.ts";
import {
  type DirectoryState,
  type EarlierProcess,
  hostOf,
  lastIncarnationOf,
  type StoredPartitionName,
  withProcess,
} from "./directory-record.ts";
import { checkOwner, DELETE_SUFFIX, FOLDER, ownerAtStart, planDirectoryStart } from "./decide/startup.ts";
import { readOrDamaged, readStored } from "#ports/stored-file.ts";
import { isDamagedCopy } from "./decide/topic-id.ts";
import { DAMAGE_NAME, METADATA_NAME } from "../files/file-names.ts";
import { overwriteFile } from "../files/overwrite.ts";
import type { LogSummary } from "../recovery/log-summary.ts";
import { decodePartitionMetadata, encodePartitionMetadata, hasSyncedId } from "../files/partition-metadata.ts";
import type { StoredWal, WalCheckpoint } from "./stored-wal.ts";

const IO_ERROR_NAME = "io-error";
const STRAY_SUFFIX = ".stray";
const NOT_OPENED_NAME = "not-opened";
/** What file systems take as one name. */
const NAME_BYTES_MAX = 255;
const DAMAGED_FILE = "file in the data directory is damaged; rewriting it";

/** A partition's folder, not opened yet. */
export interface PartitionFolder {
  readonly folder: string;
  readonly topic: string;
  readonly partition: PartitionIndex;
  /** Null when the folder has no topic id: no record was ever written there. */
  readonly topicId: TopicId | null;
  /** Why the topic id cannot be read or restored; null if it can. */
  readonly refusal: TidemarkError | null;
  /** What the last clean stop left of its log, where that still holds. */
  readonly summary: LogSummary | undefined;
}

export const folderOf = (topic: string, partition: number): string => `${topic}-${partition}`;

/**
 * Appends `suffix` to the name of a partition directory. If the result is too long, the topic name is truncated, as in
 * Kafka: the partition number and the topic id in `suffix` still identify the partition.
 */
function besideName(folder: string, suffix: string): string {
  const dash = folder.lastIndexOf("-");
  const rest = folder.slice(dash) + suffix;
  return folder.slice(0, Math.min(dash, NAME_BYTES_MAX - rest.length)) + rest;
}

/** What a starting broker finds of its write-ahead log. */
export interface FoundWal {
  readonly checkpoint: WalCheckpoint;
  readonly stored: StoredWal | null;
  /** Of the files that exist, listed or not. */
  readonly fileIds: readonly string[];
  newFileId(): string;
}

export interface DataFolderOptions {
  readonly disk: Disk;
  readonly random: Random;
  /** "" accepts the directory of any cluster. */
  readonly clusterId: string;
  readonly brokerId: BrokerId;
  /** If omitted, the page cache is assumed to be lost. */
  readonly host?: HostIdentity;
  /** Of the directory, for messages. */
  readonly path?: string | undefined;
  readonly logger?: Logger;
}

/**
 * A broker's data folder: whose it is, how its last process ended, which partitions it holds and what their checkpoints
 * say. Nothing in it is ever deleted because it is unknown.
 */
export class DataFolder {
  /** The incarnation that left the folder with everything synced; null when the last one did not. */
  readonly cleanStopOf: Incarnation | null;
  /** The processes that ran in this directory before this one; see `Registration.predecessors`. */
  readonly predecessors: readonly EarlierProcess[];
  /** Both copies of the checkpoints are damaged: a partition without a verified checkpoint may be incomplete. */
  readonly hasLostCheckpoints: boolean;
  /** See Judgement. */
  readonly hasOlderVersionRun: boolean;
  readonly wal: FoundWal;
  readonly #disk: Disk;
  readonly #logger: Logger;
  readonly #checkpoints: Checkpoints;
  readonly #sync = new CoalescedTask(() => this.#disk.syncFolder(""));
  #isMetaCurrent: boolean;
  #hasIoErrorMark: boolean;
  #isIoErrorMarkThere: boolean;
  #damaged: string[] = [];
  /** Folders whose log neither this process nor the one before it opened: a clean stop says nothing about them. */
  readonly #notOpened: Set<string>;

  /**
   * Opens the folder, which belongs to this process alone, or makes it.
   * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, LOG_CORRUPT
   */
  static async open(options: DataFolderOptions): Promise<DataFolder> {
    const { disk, host, clusterId, brokerId, random, logger = silent } = options;
    const found = judgeDirectory(await readDirectoryFiles(disk));
    const names = await disk.list("");
    const owner = ownerAtStart(found, { ...options, names }) ?? {
      clusterId,
      brokerId,
      storageId: random.id() as StorageId,
    };
    const notOpenedText = textOf((await readOrDamaged(disk, NOT_OPENED_NAME)) ?? new Uint8Array());
    const plan = planDirectoryStart(found, { owner, names, notOpenedText, host: host && hostOf(host) });
    for (const problem of found.problems) logger.warn(DAMAGED_FILE, { ...problem });
    const folder = new DataFolder({ disk, logger, random }, found, { state: plan.state, names: new Set(names) });
    for (const name of plan.obsolete) await folder.#removeDoomed(name);
    folder.#noteLost(plan.missing);
    // A directory that names no owner gets one at once. Otherwise nothing is written until its logs are recovered.
    if (found.owner?.clusterId !== owner.clusterId) await folder.#saveOwner();
    return folder;
  }

  private constructor(
    { disk, logger, random }: { disk: Disk; logger: Logger; random: Random },
    found: Judgement,
    { state, names }: { state: DirectoryState; names: ReadonlySet<string> },
  ) {
    this.#disk = disk;
    this.#logger = logger;
    this.cleanStopOf = found.cleanStopOf;
    this.predecessors = state.processes;
    this.hasLostCheckpoints = found.hasLostCheckpoints;
    this.hasOlderVersionRun = found.hasOlderVersionRun;
    this.#isMetaCurrent = found.meta === "verified";
    this.#notOpened = new Set(state.notOpened.filter((folder) => names.has(folder)));
    this.#hasIoErrorMark = names.has(IO_ERROR_NAME);
    this.#isIoErrorMarkThere = this.#hasIoErrorMark;
    this.#checkpoints = new Checkpoints(disk, found, state);
    if (this.#isReliable) this.#checkpoints.setUnreported({ unreported: state.unreported, torn: found.torn });
    const fileIds = [...names].flatMap((name) => walFileIdOf(name) ?? []);
    this.wal = { checkpoint: this.#checkpoints, stored: found.wal, fileIds, newFileId: () => random.id() };
    if (this.hasLostCheckpoints) this.#checkpoints.invalidate();
    // A crash during recovery must not turn lost checkpoints into partitions that never had one.
    this.#checkpoints.isHeld = this.hasLostCheckpoints;
  }

  /** "" until the folder belongs to a cluster. */
  get clusterId(): string {
    return this.#checkpoints.state.owner.clusterId;
  }

  /** Names this data folder. A broker that comes back with another one has lost its data. */
  get storageId(): StorageId {
    return this.#checkpoints.state.owner.storageId;
  }

  /** An earlier process had a write or sync fail here, and no controller was told yet. */
  get hasIoErrorMark(): boolean {
    return this.#hasIoErrorMark;
  }

  /** The unsynced writes of the previous process are known to have survived. */
  get hasPageCache(): boolean {
    return !this.#hasIoErrorMark && this.predecessors.at(-1)?.hasPageCache === true;
  }

  /** Nothing suggests that the directory has lost synced writes, or its record of them. A tear needs that. */
  get #isReliable(): boolean {
    const hasFault = this.#hasIoErrorMark || this.hasLostCheckpoints || this.hasOlderVersionRun;
    // A directory that was copied while a process ran has no predecessors.
    return !hasFault && this.predecessors.length > 0;
  }

  /** A reboot or a remount has followed an unclean shutdown, and nothing else is known to be wrong. */
  get mayBeTorn(): boolean {
    return this.#isReliable && this.cleanStopOf === null && this.predecessors.at(-1)?.hasPageCache === false;
  }

  /** Those of `unreported` for which every reason is a tear (docs/adr/0008). */
  get torn(): readonly StoredPartitionName[] {
    return this.#checkpoints.torn;
  }

  /** Partitions that may be incomplete, and that have not been reported to a controller yet. */
  get unreported(): readonly StoredPartitionName[] {
    return this.#checkpoints.state.unreported;
  }

  /** Whether the cluster rejected plaintext between its processes when this broker last heard; null if unknown. */
  get isPlaintextRefused(): boolean | null {
    return this.#checkpoints.state.isPlaintextRefused;
  }

  async notePlaintextRefused(isPlaintextRefused: boolean): Promise<void> {
    if (isPlaintextRefused === this.isPlaintextRefused) return;
    this.#checkpoints.update({ isPlaintextRefused });
    await this.#checkpoints.save();
  }

  /** These directories no longer hold the logs that were checkpointed. */
  #noteLost(folders: readonly string[]): void {
    const lost: StoredPartitionName[] = [];
    for (const folder of folders) {
      const topicId = this.#checkpoints.get(folder)?.topicId ?? null;
      this.#checkpoints.delete(folder);
      if (topicId !== null) lost.push({ topicId, partition: partitionOfFolder(folder) });
    }
    this.noteIncomplete(lost);
  }

  /**
   * A new process is about to write for the first time: from now on the folder no longer counts as cleanly
   * stopped, and no checkpoint speaks of a folder that is gone (one of that name may be made again).
   */
  async begin(incarnation?: Incarnation): Promise<void> {
    await this.#disk.remove(CLEAN_STOP_NAME);
    await this.#disk.remove(CLOSED_LOGS_NAME);
    await this.#disk.syncFolder("");
    if (incarnation !== undefined) this.#noteProcess(incarnation);
    this.#noteNotOpened();
    this.#checkpoints.isHeld = false;
    await (this.#isMetaCurrent ? this.#checkpoints.save() : this.#saveOwner());
  }

  /** After a crash too, the next process must know which logs this process had open. */
  #noteNotOpened(): void {
    const stored = this.#checkpoints.state.notOpened;
    const isSame = stored.length === this.#notOpened.size && stored.every((folder) => this.#notOpened.has(folder));
    if (!isSame) this.#checkpoints.update({ notOpened: [...this.#notOpened] });
  }

  #noteProcess(incarnation: Incarnation): void {
    const { processes, pageCache } = this.#checkpoints.state;
    this.#checkpoints.update({ processes: withProcess(processes, { incarnation, hasPageCache: pageCache !== null }) });
  }

  /**
   * The controller has registered this broker: the folder belongs to that cluster. The registration told it of failures
   * and damage, so their marks go.
   */
  async adopt(clusterId: string): Promise<void> {
    const { owner, processes, unreported } = this.#checkpoints.state;
    checkOwner(owner, { clusterId, brokerId: owner.brokerId });
    // The next periodic checkpoint is early enough for the list of processes.
    if (processes.length > 1 || unreported.length > 0) {
      this.#checkpoints.update({ processes: processes.slice(-1) });
      this.#checkpoints.setUnreported({ unreported: [], torn: [] });
    }
    await this.#forgetDamage();
    if (owner.clusterId === "") {
      this.#checkpoints.update({ owner: { ...owner, clusterId } });
      await this.#saveOwner();
    } else if (unreported.length > 0) await this.#checkpoints.save();
    if (!this.#isIoErrorMarkThere) return;
    this.#isIoErrorMarkThere = false;
    await this.#disk.remove(IO_ERROR_NAME);
    await this.#disk.syncFolder("");
  }

  async #forgetDamage(): Promise<void> {
    const damaged = this.#damaged;
    this.#damaged = [];
    for (const folder of damaged) await this.#disk.remove(`${folder}/${DAMAGE_NAME}`);
  }

  /** For the scrub: checks the files at the top of the directory, and rewrites them if one has a problem. */
  async repairFiles(): Promise<readonly FileProblem[]> {
    const { generation } = this.#checkpoints;
    await this.#checkpoints.idle();
    const problems = await checkDirectoryFiles(this.#disk);
    // Files that were read during a write need not agree with each other.
    if (problems.length === 0 || generation !== this.#checkpoints.generation) return [];
    for (const problem of problems) this.#logger.warn(DAMAGED_FILE, { ...problem });
    await this.#disk.remove(CLEAN_STOP_NAME);
    this.#checkpoints.invalidate();
    await this.#saveOwner();
    return problems;
  }

  /** Everything is synced, checkpoints included, and nothing will be written any more. `logs` are closed. */
  async markCleanStop(incarnation: Incarnation, logs: Iterable<SummarizedLog> = []): Promise<void> {
    const { state } = this.#checkpoints;
    if (lastIncarnationOf(state) !== incarnation) this.#noteProcess(incarnation);
    this.#noteNotOpened();
    await this.#checkpoints.save();
    // Only older versions read this file.
    const notOpened = [...this.#notOpened].map((folder) => `${folder}\n`).join("");
    if (notOpened === "") await this.#disk.remove(NOT_OPENED_NAME);
    else await replaceFile(this.#disk, NOT_OPENED_NAME, new TextEncoder().encode(notOpened));
    await replaceFile(this.#disk, CLEAN_STOP_NAME, new TextEncoder().encode(`${incarnation}\n`));
    const closedLogs = new ClosedLogs(this.#disk);
    const summarize = async (): Promise<void> => {
      for (const log of logs) await closedLogs.add(log);
    };
    await undisturbed(this.#disk, summarize, { isShutdown: true });
    await closedLogs.save(incarnation);
  }

  /** The disk failed: the page cache may hold records that the disk does not. */
  async markIoError(): Promise<void> {
    [this.#hasIoErrorMark, this.#isIoErrorMarkThere] = [true, true];
    // Written in place, because this fsync may fail too. The marker is needed only while the page cache survives.
    const content = new TextEncoder().encode("a write or sync failed here\n");
    await overwriteFile(this.#disk, IO_ERROR_NAME, content, { mustSync: true });
    await this.#disk.syncFolder("");
    // A second record, in case that file is lost: a directory without earlier processes does not count as intact.
    this.#checkpoints.update({ processes: [] });
    await this.#checkpoints.save();
  }

  /** Resolves when nothing is being written any more. */
  async close(): Promise<void> {
    await this.#checkpoints.idle();
  }

  /** The partition directories, sorted by name. Set-aside directories are omitted. */
  async partitions(): Promise<PartitionFolder[]> {
    const found: PartitionFolder[] = [];
    const closedLogs = new ClosedLogs(this.#disk);
    if (this.cleanStopOf !== null) await closedLogs.load(this.cleanStopOf);
    for (const folder of await this.#disk.list("")) {
      const [, topic, digits] = FOLDER.exec(folder) ?? [];
      if (topic === undefined || folder.endsWith(STRAY_SUFFIX)) continue;
      const closed = await closedLogs.get(folder);
      const { topicId, refusal } =
        closed === null ? await this.#ownerOf(folder) : { topicId: closed.topicId, refusal: null };
      const last = found.at(-1);
      // The partitions of a topic share their strings.
      const of = last?.topic === topic && last.topicId === topicId ? last : { topic, topicId };
      found.push({
        folder,
        topic: of.topic,
        partition: Number(digits) as PartitionIndex,
        topicId: of.topicId,
        refusal,
        summary: closed?.summary,
      });
    }
    return found;
  }

  /** For a directory that is opened after the start: restores its `partition.metadata` if that is damaged. */
  async restoreTopicId(folder: string, topicId: TopicId): Promise<void> {
    if (this.#checkpoints.get(folder)?.topicId !== topicId || (await this.#disk.list(folder)).length === 0) return;
    const { refusal } = await this.#ownerOf(folder);
    if (refusal !== null) throw refusal;
  }

  /** The topic id of a partition directory. A damaged `partition.metadata` is restored from the checkpoint. */
  async #ownerOf(folder: string): Promise<{ topicId: TopicId | null; refusal: TidemarkError | null }> {
    const expected = this.#checkpoints.get(folder)?.topicId ?? null;
    const path = `${folder}/${METADATA_NAME}`;
    try {
      const content = await (expected === null ? readStored(this.#disk, path) : readOrDamaged(this.#disk, path));
      const topicId = content === null ? null : decodePartitionMetadata(content);
      if (expected === null || topicId === expected) return { topicId, refusal: null };
      if (!isDamagedCopy(topicId, { of: expected })) {
        this.#noteLost([folder]);
        return { topicId, refusal: null };
      }
      // The file is synced only with the first leader epochs, so a power failure may leave a new log without it.
      const wasSynced = hasSyncedId(await this.#disk.list(folder));
      if (wasSynced) this.#logger.warn(DAMAGED_FILE, { file: path, problem: "the topic id is damaged or missing" });
      await replaceFile(this.#disk, path, encodePartitionMetadata(expected));
      return { topicId: expected, refusal: null };
    } catch (error) {
      if (!isTidemarkError(error) || error.code === "DISK_FULL") throw error;
      return { topicId: expected, refusal: error };
    }
  }

  /** Whether the process before this one had the log open. If not, the log may have been through a power loss. */
  wasOpened(folder: string): boolean {
    return !this.#notOpened.has(folder);
  }

  /** The folder's log was opened; or it was not, and stays as it is. */
  noteOpened(folder: string, { isOpen }: { isOpen: boolean }): void {
    if (isOpen) this.#notOpened.delete(folder);
    else this.#notOpened.add(folder);
  }

  /** Recovery found records missing in the folder; told with the next registration. */
  noteDamage(folder: string): void {
    this.#damaged.push(folder);
  }

  /** For a log that opens late. A marker that stayed would make the next start report the same damage again. */
  async forgetDamageOnceReported(folder: string, name: StoredPartitionName): Promise<void> {
    if (this.unreported.some((one) => partitionKey(one) === partitionKey(name))) this.noteDamage(folder);
    else await this.#disk.remove(`${folder}/${DAMAGE_NAME}`);
  }

  /** Null when the checkpoint files do not name the folder. */
  checkpointOf(folder: string): PartitionCheckpoint | null {
    return this.#checkpoints.get(folder) ?? null;
  }

  /** See SharedStorage.hasStoredTopicId. */
  hasStoredTopicId(folder: string, topicId: TopicId): boolean {
    return this.#checkpoints.storedTopicId(folder) === topicId;
  }

  /**
   * The partitions may lack records that this broker has acknowledged. Stored until a registration has reported it.
   * @param isTorn  this reason is a tear. Any other reason outranks it, in either order.
   */
  noteIncomplete(partitions: readonly StoredPartitionName[], { isTorn = false } = {}): void {
    if (partitions.length === 0) return;
    const all = new Map(this.unreported.map((one) => [partitionKey(one), one]));
    const torn = new Map(this.torn.map((one) => [partitionKey(one), one]));
    for (const one of partitions) {
      const key = partitionKey(one);
      if (!isTorn || !this.#isReliable) torn.delete(key);
      else if (!all.has(key)) torn.set(key, one);
      all.set(key, one);
    }
    this.#checkpoints.setUnreported({ unreported: [...all.values()], torn: [...torn.values()] });
  }

  /** For a fault that does not by itself make the partition incomplete, such as a damaged range. */
  ruleOutTear(name: StoredPartitionName): void {
    if (this.torn.some((one) => partitionKey(one) === partitionKey(name))) this.noteIncomplete([name]);
  }

  /** The next write of the checkpoints stores it. */
  noteCheckpoint(folder: string, checkpoint: PartitionCheckpoint): void {
    this.#checkpoints.set(folder, checkpoint);
  }

  /** Writes the checkpoints of the partitions named; what was last said of others stays. */
  async writeCheckpoints(checkpoints: Iterable<readonly [folder: string, PartitionCheckpoint]>): Promise<void> {
    for (const [folder, checkpoint] of checkpoints) this.#checkpoints.set(folder, checkpoint);
    this.#noteNotOpened();
    await this.#checkpoints.save();
  }

  /** See SharedStorage.lowerSyncedEnd. */
  async lowerSyncedEnd(folder: string, syncedEnd: Offset): Promise<void> {
    const known = this.#checkpoints.get(folder);
    if (known?.syncedEnd === undefined || known.syncedEnd <= syncedEnd) return;
    await this.writeCheckpoints([[folder, { ...known, syncedEnd }]]);
  }

  /** Removes a partition's folder for good: its log is closed. The name is free at once. */
  async removePartition(folder: string, topicId: TopicId): Promise<void> {
    const doomed = await this.#freeName(folder, { topicId, suffix: DELETE_SUFFIX });
    await this.rename(folder, doomed);
    await this.#removeDoomed(doomed);
  }

  /** A folder that cannot be removed has a name that no partition uses. The next start tries again. */
  async #removeDoomed(folder: string): Promise<void> {
    try {
      await this.#disk.remove(folder);
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.#logger.warn("cannot delete an obsolete partition directory", { folder, why: error.message });
    }
  }

  /** Renames a closed log's directory, so that the broker keeps but does not serve it. Resolves to the new name. */
  async setAside(folder: string, topicId: TopicId | null): Promise<string> {
    const aside = await this.#freeName(folder, { topicId, suffix: STRAY_SUFFIX });
    await this.rename(folder, aside);
    return aside;
  }

  async #freeName(folder: string, { topicId, suffix }: { topicId: TopicId | null; suffix: string }): Promise<string> {
    const id = `.${topicId ?? "unknown"}`;
    let name = besideName(folder, id + suffix);
    // A rename takes the place of an empty folder.
    for (let number = 2; (await this.#disk.list(name)).length > 0; number++) {
      name = besideName(folder, `${id}.${number}${suffix}`);
    }
    return name;
  }

  /** Durably renames the directory of a closed log, and forgets its checkpoint. */
  async rename(folder: string, to: string): Promise<void> {
    await this.#disk.rename(folder, to);
    await this.#sync.run();
    this.#checkpoints.delete(folder);
    await this.#checkpoints.save();
  }

  /** The checkpoints come first: a `meta.properties` with a checksum says that they exist. */
  async #saveOwner(): Promise<void> {
    await this.#checkpoints.save();
    await this.#checkpoints.meta.save();
    this.#isMetaCurrent = true;
  }
}
