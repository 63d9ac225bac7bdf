import { type BrokerId, FIRST_OFFSET, type Incarnation, type LeaderEpoch, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { Disk } from "#ports/disk.ts";
import type { StoredName, StoredPartition } from "../../replication/log-store.ts";
import { DataFolder } from "../../storage/directory/data-folder.ts";
import { defaultLogConfig, type LogConfig } from "../../storage/log-config.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { batchOf, endOf, TOPIC_ID, valuesOf } from "../../storage/testing/log-fixture.ts";
import { type CrashOptions, MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { WAL_LIMITS, type WalLimits } from "../../storage/wal/wal-limits.ts";
import type { WalOptions } from "../../storage/wal/write-ahead-log.ts";
import { LogFolders } from "../log-folders.ts";

/** A ring of 15 commits, which the first write of a synced log creates. */
export const SMALL_WAL: WalLimits = {
  ...WAL_LIMITS,
  ringBytesMax: 64 * 1024,
  prewriteBytes: 32 * 1024,
  commitBytesMax: 8 * 1024,
  entryBytesMax: 2 * 1024,
  congestedCommitsMin: 2,
  queuedCommitsMax: 4,
  stallMsMax: 50,
  busyLogsMin: 0,
  busyWritesMin: 1,
};

export const SYNCED: LogConfig = { ...defaultLogConfig, flushMessages: 1 };

export const nameOf = (partition: number): StoredName => ({
  topic: "orders",
  topicId: TOPIC_ID,
  partition: partitionIndex(partition),
});

/** A data directory in memory with synced logs and a small write-ahead log. It can be crashed and started again. */
export class WalDirectory {
  readonly disk = new MemoryDisk();
  clock = new FakeClock();
  folder!: DataFolder;
  store!: LogFolders;
  /** By partition. */
  logs: PartitionLog[] = [];
  isEnabled = true;
  onCommitted: NonNullable<WalOptions["onCommitted"]> = () => undefined;
  /** Changes how the next process sees the disk. */
  wrapDisk: (disk: Disk) => Disk = (disk) => disk;
  /** The logs that the last start has recovered. */
  recovered: StoredPartition[] = [];
  /** The messages that were logged as warnings. */
  readonly warnings: string[] = [];
  #boots = 0;
  /** Only `crash` can tell the next start that the page cache has survived. */
  #hasPageCache = false;
  #ids = 0;
  readonly #random = { next: () => 0, id: () => (++this.#ids).toString(16).padStart(32, "0") };

  async start({ partitions = 2, config = SYNCED, limits = SMALL_WAL } = {}): Promise<this> {
    this.clock = new FakeClock();
    const disk = this.wrapDisk(this.disk.mount());
    if (!this.#hasPageCache) this.#boots++;
    this.#hasPageCache = false;
    const host = { bootId: `boot-${this.#boots}`, device: "1", mountId: "1" };
    const logger = { ...silent, warn: (message: string) => void this.warnings.push(message) };
    this.folder = await DataFolder.open({ disk, host, random: this.#random, clusterId: "c1", brokerId: 1 as BrokerId });
    this.store = new LogFolders({ disk, clock: this.clock, logger }, this.folder, { walLimits: limits });
    this.logs = [];
    this.recovered = await this.store.recover(() => config);
    for (const { partition, log } of this.recovered) this.logs[partition] = log;
    await this.folder.begin(this.#random.id() as Incarnation);
    for (let at = 0; at < partitions; at++) this.logs[at] ??= (await this.store.open(nameOf(at), config)).log;
    const onBug = (error: unknown): void => {
      throw error;
    };
    this.store.wal.start({ isEnabled: () => this.isEnabled, onCommitted: (commit) => this.onCommitted(commit), onBug });
    return this;
  }

  crash(options: CrashOptions): void {
    this.disk.crash(options);
    this.#hasPageCache = !options.losesPageCache;
  }

  /** The partitions that the next registration would report as possibly incomplete. */
  get incomplete(): number[] {
    return this.folder.unreported.map(({ partition }) => partition).sort((one, other) => one - other);
  }

  /** Those of `incomplete` that it would report as torn. */
  get torn(): number[] {
    return this.folder.torn.map(({ partition }) => partition).sort((one, other) => one - other);
  }

  /** Resolves when the record may be acknowledged, or its log has failed. */
  async append(partition: number, value: string, epoch = 0): Promise<void> {
    const log = this.logs[partition]!;
    log.appendAsLeader(batchOf([value]), { leaderEpoch: epoch as LeaderEpoch, nowMs: this.clock.now() });
    await this.until(() => log.ackableEnd === log.logEnd || log.hasFailed);
  }

  /** Appends to every log until its records are acknowledged from the write-ahead log. */
  async useWal(): Promise<this> {
    for (const [partition, log] of this.logs.entries()) {
      while (log.durableEnd === log.syncedEnd) await this.append(partition, `before-${log.logEnd}`);
    }
    return this;
  }

  async until(isDone: () => boolean): Promise<void> {
    for (let turn = 0; !isDone(); turn++) {
      if (turn === 10_000) throw new Error("the condition never holds");
      await this.clock.advance(1);
    }
  }

  /** Lets time pass until `work` has settled. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = work.finally(() => (isSettled = true));
    settled.catch(() => undefined);
    await this.until(() => isSettled);
    return await settled;
  }

  checkpoint(): Promise<void> {
    return this.store.checkpoint(this.logs.map((log, at) => ({ ...nameOf(at), log, highWatermark: FIRST_OFFSET })));
  }

  /** Loses everything that was not synced, and starts again. */
  async losePower(options: Parameters<WalDirectory["start"]>[0] = {}): Promise<void> {
    this.crash({ losesPageCache: true });
    await this.start(options);
  }

  /** Every record of each log. */
  async values(): Promise<string[][]> {
    const all: string[][] = [];
    for (const log of this.logs) {
      const views: Uint8Array[] = [];
      for (let at = log.localStart; at < log.logEnd; at = endOf(views.at(-1)!)) {
        views.push(...(await log.read(at, { endOffset: log.logEnd, maxBytes: 1 << 20 })));
      }
      all.push(valuesOf(views));
    }
    return all;
  }

  /** The disk's operations from now on. */
  recordSteps(): string[] {
    const steps: string[] = [];
    this.disk.onStep = (step) => void steps.push(step);
    return steps;
  }

  /** The next fsync of a file whose path matches fails. */
  failSync(path: RegExp): void {
    this.disk.onStep = (step) => {
      if (!step.startsWith("sync ") || !path.test(step)) return;
      this.disk.failNextSync = true;
      this.disk.onStep = () => undefined;
    };
  }

  async walFiles(): Promise<string[]> {
    return (await this.disk.list("")).filter((name) => name.startsWith("write-ahead-log."));
  }
}
