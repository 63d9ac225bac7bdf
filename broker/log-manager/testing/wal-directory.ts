import { type BrokerId, FIRST_OFFSET, type LeaderEpoch, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { StoredName } from "../../replication/log-store.ts";
import { DataFolder } from "../../storage/directory/data-folder.ts";
import { defaultLogConfig, type LogConfig } from "../../storage/log-config.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { batchOf, TOPIC_ID } from "../../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { WAL_LIMITS, type WalLimits } from "../../storage/wal/wal-limits.ts";
import { LogFolders } from "../log-folders.ts";

/** A ring of 15 commits, which the first write of a synced log creates. */
export const SMALL_WAL: WalLimits = {
  ...WAL_LIMITS,
  ringBytesMax: 64 * 1024,
  commitBytesMax: 8 * 1024,
  entryBytesMax: 2 * 1024,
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
  #ids = 0;
  readonly #random = { next: () => 0, id: () => (++this.#ids).toString(16).padStart(32, "0") };

  async start({ partitions = 2, config = SYNCED, limits = SMALL_WAL } = {}): Promise<this> {
    const disk = this.disk.mount();
    this.clock = new FakeClock();
    this.folder = await DataFolder.open({ disk, random: this.#random, clusterId: "c1", brokerId: 1 as BrokerId });
    this.store = new LogFolders({ disk, clock: this.clock, logger: silent }, this.folder, { walLimits: limits });
    this.logs = [];
    for (const { partition, log } of await this.store.recover(() => config)) this.logs[partition] = log;
    await this.folder.begin();
    for (let at = 0; at < partitions; at++) this.logs[at] ??= (await this.store.open(nameOf(at), config)).log;
    const onBug = (error: unknown): void => {
      throw error;
    };
    this.store.wal.start({ isEnabled: () => this.isEnabled, onBug });
    return this;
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

  async walFiles(): Promise<string[]> {
    return (await this.disk.list("")).filter((name) => name.startsWith("write-ahead-log."));
  }
}
