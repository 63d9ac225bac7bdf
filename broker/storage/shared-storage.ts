import { MemoryPool } from "#base/memory-pool.ts";
import { CoalescedTask } from "#base/coalesced-task.ts";
import { DONE } from "#base/empty.ts";
import { FairSemaphore } from "#base/fair-semaphore.ts";
import type { Offset, TopicId } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import { runAtOnce, type TimeSlices } from "#base/time-slices.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import { WaitMeter } from "#base/wait-meter.ts";
import type { Disk } from "#ports/disk.ts";
import type { FileRoom } from "#ports/file-room.ts";
import { BriefDisk } from "./files/brief-disk.ts";
import { IndexCache } from "./indexes/index-cache.ts";
import { OpenFiles } from "./files/open-files.ts";
import { Quarantine } from "./repair/quarantine.ts";
import type { WriteAheadLog } from "./wal/write-ahead-log.ts";
import { BackgroundSync } from "./write/background-sync.ts";
import { SyncDelays } from "./write/sync-delays.ts";
import { TailBudget } from "./write/tail-budget.ts";

const FILES_MAX = 1024;
const TAIL_BYTES_MAX = 48 * 1024 * 1024;
const INDEX_BYTES_MAX = 16 * 1024 * 1024;
export const READ_BLOCK_BYTES = 1024 * 1024;
const READ_BLOCKS_KEPT = 4;
/** Enough to keep the thread pool busy, and few enough to keep its queue short. */
export const COLD_WRITES_AT_ONCE = 32;
/** A log that is closing has its segment, two indexes and one state file open. */
const FILES_PER_CLOSING_LOG = 4;

/** What all logs of a broker share, so that a thousand idle partitions hold neither files nor memory. */
export class SharedStorage {
  /** For files that are opened, done with and closed. */
  readonly disk: BriefDisk;
  /** Files of segments, which are come back to. */
  readonly files: OpenFiles;
  readonly tails: TailBudget;
  readonly indexes: IndexCache;
  readonly quarantine: Quarantine;
  /** Blocks for reads from segments. The caller that sends the records gives the block back (`writeAndRelease`). */
  readonly blocks = new MemoryPool(READ_BLOCK_BYTES, READ_BLOCKS_KEPT);
  readonly slabs: SlabPool | undefined;
  /** For searches in large batches. */
  readonly slices: Pick<TimeSlices, "run">;
  /** After a failover all logs save their leader epochs. One at a time leaves the disk to the records. */
  readonly epochSaves = new Semaphore(1);
  /** Writes that must first create or open files, by topic: thousands of them must not delay other topics. */
  readonly coldWrites = new FairSemaphore(Number.POSITIVE_INFINITY, { places: COLD_WRITES_AT_ONCE });
  readonly backgroundSync = new BackgroundSync();
  /** The writes and fsyncs that commits await. A write in the event loop is not measured: it shows as a pause. */
  readonly diskWaits = new WaitMeter();
  readonly syncDelays = new SyncDelays();
  /** The logs whose acknowledgements wait for an fsync of their segments. */
  awaitedSyncs = 0;
  /** Null outside a data directory. */
  wal: WriteAheadLog | null = null;
  /** Resolves when the broker's checkpoint records no synced end above `end` for this partition directory. */
  lowerSyncedEnd: (folder: string, end: Offset) => Promise<void> = () => DONE;
  /** Whether recovery could restore this directory's topic id from the broker's checkpoint after a power loss. */
  hasStoredTopicId: (folder: string, topicId: TopicId) => boolean = () => false;
  /** `log.verify.all.reads.enable`. */
  readonly verifiesAllReads: boolean;
  readonly #rootSync = new CoalescedTask(() => this.disk.syncFolder(""));
  #foldersNoted = 0;
  #foldersSynced = 0;

  constructor(
    disk: Disk,
    limits: {
      fileRoom?: FileRoom | undefined;
      slabs?: SlabPool | undefined;
      slices?: TimeSlices;
      verifiesAllReads?: boolean;
    } = {},
  ) {
    this.slabs = limits.slabs;
    this.slices = limits.slices ?? { run: runAtOnce };
    this.verifiesAllReads = limits.verifiesAllReads ?? false;
    this.disk = new BriefDisk(disk);
    this.quarantine = new Quarantine(disk);
    this.files = new OpenFiles(disk, limits.fileRoom ?? { logFilesMax: FILES_MAX, onLess: () => undefined });
    this.tails = new TailBudget(TAIL_BYTES_MAX);
    this.indexes = new IndexCache(INDEX_BYTES_MAX);
  }

  /** The data folder has a partition's folder whose name may not be synced. Returns a number for `syncFolderName`. */
  noteFolder(): number {
    return ++this.#foldersNoted;
  }

  /** Makes that folder findable after a power cut. One sync serves all folders that were there before it. */
  async syncFolderName(noted: number): Promise<void> {
    if (noted <= this.#foldersSynced) return;
    const covered = this.#foldersNoted;
    await this.#rootSync.run();
    this.#foldersSynced = Math.max(this.#foldersSynced, covered);
  }

  /** See LogStore.beginShutdown. */
  beginShutdown(logsAtOnce: number): void {
    this.disk.raiseLimit(Math.min(logsAtOnce, Math.floor(this.files.freeCount / FILES_PER_CLOSING_LOG)));
  }

  /** Removes a file that `files` may hold open. */
  async removeFile(path: string): Promise<void> {
    await this.files.forget(path);
    await this.disk.remove(path);
  }

  /** Closes every file. Nobody may be using one. */
  async close(): Promise<void> {
    await this.files.closeAll();
  }
}
