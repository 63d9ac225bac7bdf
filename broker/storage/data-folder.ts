import { isRefusal, TidemarkError } from "#base/errors.ts";
import {
  type BrokerId,
  type Incarnation,
  type Offset,
  type PartitionIndex,
  type StorageId,
  type TopicId,
} from "#base/ids.ts";
import { type Logger, silent } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import { SharedRun } from "#base/shared-run.ts";
import { type Disk, replaceFile, undisturbed } from "#ports/disk.ts";
import { Checkpoints, type PartitionCheckpoint } from "./checkpoints.ts";
import { CLOSED_LOGS_NAME, ClosedLogs, type SummarizedLog } from "./closed-logs.ts";
import { DAMAGE_NAME, METADATA_NAME } from "./file-names.ts";
import type { LogSummary } from "./log-summary.ts";
import { decodePartitionMetadata } from "./partition-metadata.ts";

const META_NAME = "meta.properties";
const CLEAN_STOP_NAME = "clean-stop";
const IO_ERROR_NAME = "io-error";
const DELETE_SUFFIX = "-delete";
const STRAY_SUFFIX = ".stray";
const NOT_OPENED_NAME = "not-opened";
const FOLDER = /^([a-zA-Z0-9._-]+)-(\d+)$/;
/** What file systems take as one name. */
const NAME_BYTES_MAX = 255;

/** A partition's folder, not opened yet. */
export interface PartitionFolder {
  readonly folder: string;
  readonly topic: string;
  readonly partition: PartitionIndex;
  /** Null when the folder has no topic id: no record was ever written there. */
  readonly topicId: TopicId | null;
  /** Why the system does not let this process look; null when it does. */
  readonly refusal: TidemarkError | null;
  /** What the last clean stop left of its log, where that still holds. */
  readonly summary: LogSummary | undefined;
}

export const folderOf = (topic: string, partition: number): string => `${topic}-${partition}`;

/**
 * A partition's folder under another name: `suffix` behind it. Where that is longer than a name can be, the end of the
 * topic's name is left out, as in Kafka: the partition and the topic id in `suffix` still tell whose it is.
 */
function besideName(folder: string, suffix: string): string {
  const dash = folder.lastIndexOf("-");
  const rest = folder.slice(dash) + suffix;
  return folder.slice(0, Math.min(dash, NAME_BYTES_MAX - rest.length)) + rest;
}

/**
 * A broker's data folder: whose it is, how its last process ended, which partitions it holds and what their checkpoints
 * say. Nothing in it is ever deleted because it is unknown.
 */
export class DataFolder {
  readonly #disk: Disk;
  readonly #logger: Logger;
  readonly #brokerId: BrokerId;
  readonly #meta: { clusterId: string; storageId: StorageId };
  readonly #checkpoints: Checkpoints;
  readonly #sync = new SharedRun(() => this.#disk.syncFolder(""));
  #cleanStopOf: Incarnation | null = null;
  #hasIoErrorMark = false;
  #isIoErrorMarkThere = false;
  #damaged: string[] = [];
  /** Folders whose log neither this process nor the one before it opened: a clean stop says nothing about them. */
  readonly #notOpened = new Set<string>();

  /**
   * Opens the folder, which belongs to this process alone, or makes it. With `clusterId` "" it takes any cluster's.
   * Throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER.
   */
  static async open(options: {
    disk: Disk;
    random: Random;
    clusterId: string;
    brokerId: BrokerId;
    logger?: Logger;
  }): Promise<DataFolder> {
    const { disk, brokerId, logger = silent } = options;
    const found = await readMeta(disk);
    if (found !== null) checkOwner(found, options);
    const meta = {
      clusterId: found !== null && found.clusterId !== "" ? found.clusterId : options.clusterId,
      storageId: found?.storageId ?? (options.random.id() as StorageId),
    };
    const folder = new DataFolder({ disk, logger }, { brokerId, meta });
    if (found === null || found.clusterId !== meta.clusterId) await folder.#writeMeta();
    await folder.#load();
    return folder;
  }

  private constructor(
    { disk, logger }: { disk: Disk; logger: Logger },
    owner: { brokerId: BrokerId; meta: { clusterId: string; storageId: StorageId } },
  ) {
    this.#disk = disk;
    this.#logger = logger;
    this.#brokerId = owner.brokerId;
    this.#meta = owner.meta;
    this.#checkpoints = new Checkpoints(disk);
  }

  /** "" until the folder belongs to a cluster. */
  get clusterId(): string {
    return this.#meta.clusterId;
  }

  /** Names this data folder. A broker that comes back with another one has lost its data. */
  get storageId(): StorageId {
    return this.#meta.storageId;
  }

  /** The incarnation that left the folder with everything synced; null when the last one did not. */
  get cleanStopOf(): Incarnation | null {
    return this.#cleanStopOf;
  }

  /** An earlier process had a write or sync fail here, and no controller was told yet. */
  get hasIoErrorMark(): boolean {
    return this.#hasIoErrorMark;
  }

  async #load(): Promise<void> {
    const marker = await this.#disk.readFile(CLEAN_STOP_NAME);
    const named = marker === null ? "" : new TextDecoder().decode(marker).trim();
    this.#cleanStopOf = named === "" ? null : (named as Incarnation);
    this.#hasIoErrorMark = (await this.#disk.readFile(IO_ERROR_NAME)) !== null;
    this.#isIoErrorMarkThere = this.#hasIoErrorMark;
    const notOpened = await this.#disk.readFile(NOT_OPENED_NAME);
    for (const folder of linesOf(notOpened)) this.#notOpened.add(folder);
    const names = await this.#disk.list("");
    for (const name of names) if (name.endsWith(DELETE_SUFFIX)) await this.#removeDoomed(name);
    await this.#checkpoints.load(new Set(names));
  }

  /**
   * A new process is about to write for the first time: from now on the folder no longer counts as cleanly
   * stopped, and no checkpoint speaks of a folder that is gone (one of that name may be made again).
   */
  async begin(): Promise<void> {
    await this.#disk.remove(CLEAN_STOP_NAME);
    await this.#disk.remove(CLOSED_LOGS_NAME);
    await this.#disk.syncFolder("");
    await this.#checkpoints.save();
  }

  /**
   * The controller has registered this broker: the folder belongs to that cluster. The registration told it of failures
   * and damage, so their marks go.
   */
  async adopt(clusterId: string): Promise<void> {
    checkOwner(this.#meta, { clusterId, brokerId: this.#brokerId });
    await this.#forgetDamage();
    if (this.#meta.clusterId === "") {
      this.#meta.clusterId = clusterId;
      await this.#writeMeta();
    }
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

  /** Everything is synced, checkpoints included, and nothing will be written any more. `logs` are closed. */
  async markCleanStop(incarnation: Incarnation, logs: Iterable<SummarizedLog> = []): Promise<void> {
    await this.#checkpoints.idle();
    const notOpened = [...this.#notOpened].map((folder) => `${folder}\n`).join("");
    if (notOpened === "") await this.#disk.remove(NOT_OPENED_NAME);
    else await replaceFile(this.#disk, NOT_OPENED_NAME, new TextEncoder().encode(notOpened));
    await replaceFile(this.#disk, CLEAN_STOP_NAME, new TextEncoder().encode(`${incarnation}\n`));
    const closedLogs = new ClosedLogs(this.#disk);
    await undisturbed(this.#disk, async () => {
      for (const log of logs) await closedLogs.add(log);
    });
    await closedLogs.save(incarnation);
  }

  /** The disk failed: the page cache may hold records that the disk does not. */
  async markIoError(): Promise<void> {
    await replaceFile(this.#disk, IO_ERROR_NAME, new TextEncoder().encode("a write or sync failed here\n"));
  }

  /** Resolves when nothing is being written any more. */
  async close(): Promise<void> {
    await this.#checkpoints.idle();
  }

  /** All folders of partitions, sorted by name; those set aside are left out. */
  async partitions(): Promise<PartitionFolder[]> {
    const found: PartitionFolder[] = [];
    const closedLogs = new ClosedLogs(this.#disk);
    if (this.#cleanStopOf !== null) await closedLogs.load(this.#cleanStopOf);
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

  async #ownerOf(folder: string): Promise<{ topicId: TopicId | null; refusal: TidemarkError | null }> {
    try {
      const content = await this.#disk.readFile(`${folder}/${METADATA_NAME}`);
      return { topicId: content === null ? null : decodePartitionMetadata(content), refusal: null };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { topicId: null, refusal: error };
    }
  }

  /** Whether the log in the folder was closed with everything synced by the process before this one. */
  wasCleanlyClosed(folder: string): boolean {
    return this.#cleanStopOf !== null && !this.#notOpened.has(folder);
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

  /** Null when the checkpoint files do not name the folder. */
  checkpointOf(folder: string): PartitionCheckpoint | null {
    return this.#checkpoints.get(folder) ?? null;
  }

  /**
   * Recovery left fewer records than the checkpoint says. The checkpoint is lowered before anything is appended: after
   * a crash, the old one would call new records committed that are not.
   */
  lowerMarks(folder: string, logEnd: Offset): void {
    const known = this.#checkpoints.get(folder);
    if (known === undefined || Math.max(known.highWatermark, known.logStart, known.cleanedEnd) <= logEnd) return;
    const least = (mark: Offset): Offset => (mark < logEnd ? mark : logEnd);
    const { highWatermark, logStart, cleanedEnd } = known;
    const lowered = { highWatermark: least(highWatermark), logStart: least(logStart), cleanedEnd: least(cleanedEnd) };
    this.#checkpoints.set(folder, { ...known, ...lowered });
  }

  /** Writes the checkpoints of the partitions named; what was last said of others stays. */
  async writeCheckpoints(checkpoints: Iterable<readonly [folder: string, PartitionCheckpoint]>): Promise<void> {
    for (const [folder, checkpoint] of checkpoints) this.#checkpoints.set(folder, checkpoint);
    await this.#checkpoints.save();
  }

  /** Removes a partition's folder for good: its log is closed. The name is free at once. */
  async removePartition(folder: string, topicId: TopicId): Promise<void> {
    const doomed = await this.#freeName(folder, { topicId, suffix: DELETE_SUFFIX });
    await this.#rename(folder, doomed);
    await this.#removeDoomed(doomed);
  }

  /** A folder that cannot be removed has a name that no partition uses. The next start tries again. */
  async #removeDoomed(folder: string): Promise<void> {
    try {
      await this.#disk.remove(folder);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#logger.warn("a folder that nobody needs cannot be removed", { folder, why: error.message });
    }
  }

  /** Keeps a partition's folder under a name by which nobody serves it: its log is closed. Resolves to that name. */
  async setAside(folder: string, topicId: TopicId | null): Promise<string> {
    const aside = await this.#freeName(folder, { topicId, suffix: STRAY_SUFFIX });
    await this.#rename(folder, aside);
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

  async #rename(folder: string, to: string): Promise<void> {
    await this.#disk.rename(folder, to);
    await this.#sync.run();
    this.#checkpoints.delete(folder);
    await this.#checkpoints.save();
  }

  async #writeMeta(): Promise<void> {
    const { clusterId, storageId } = this.#meta;
    const lines = [
      "version=1",
      `cluster.id=${clusterId}`,
      `node.id=${this.#brokerId}`,
      `directory.id=${storageId}`,
      "",
    ];
    await replaceFile(this.#disk, META_NAME, new TextEncoder().encode(lines.join("\n")));
  }
}

const linesOf = (content: Uint8Array | null): string[] =>
  content === null
    ? []
    : new TextDecoder()
        .decode(content)
        .split("\n")
        .filter((line) => line !== "");

interface Owner {
  readonly clusterId: string;
  readonly brokerId: BrokerId;
}

async function readMeta(disk: Disk): Promise<(Owner & { storageId: StorageId }) | null> {
  const content = await disk.readFile(META_NAME);
  if (content === null) return null;
  const lines = new TextDecoder().decode(content).split("\n");
  const values = new Map(lines.map((line) => [line.slice(0, line.indexOf("=")), line.slice(line.indexOf("=") + 1)]));
  const [clusterId, nodeId, storageId] = ["cluster.id", "node.id", "directory.id"].map((key) => values.get(key));
  if (clusterId === undefined || nodeId === undefined || storageId === undefined || !/^\d+$/.test(nodeId)) {
    throw new TidemarkError("LOG_CORRUPT", `${META_NAME} in the data folder is unreadable; restore it from a backup`);
  }
  return { clusterId, brokerId: Number(nodeId) as BrokerId, storageId: storageId as StorageId };
}

function checkOwner(found: { clusterId: string; brokerId?: BrokerId }, expected: Owner): void {
  const isOtherCluster = found.clusterId !== "" && expected.clusterId !== "" && found.clusterId !== expected.clusterId;
  if (isOtherCluster) {
    throw new TidemarkError(
      "FOLDER_OF_ANOTHER_CLUSTER",
      `the data folder belongs to cluster ${found.clusterId}, not ${expected.clusterId}; give this broker another one`,
    );
  }
  if (found.brokerId !== undefined && found.brokerId !== expected.brokerId) {
    throw new TidemarkError(
      "FOLDER_OF_ANOTHER_CLUSTER",
      `the data folder belongs to broker ${found.brokerId}, not ${expected.brokerId}; give this broker another one`,
    );
  }
}
