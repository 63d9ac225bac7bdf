import { assert } from "#base/assert.ts";
import { sleep } from "#base/clock.ts";
import { FIRST_OFFSET, type LeaderEpoch, NO_EPOCH, type Offset, offset } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { SegmentCleaner } from "../../storage/compaction/segment-cleaner.ts";
import { defaultLogConfig, type LogConfig, mustSync } from "../../storage/log-config.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { encodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { ProducerStates } from "../../storage/producers/producer-state.ts";
import type { Source } from "../../storage/repair/supply.ts";
import type { Below } from "../../storage/testing/mortal-log.ts";
import { remoteState, TIERING, uploadedOf } from "../../storage/testing/remote-states.ts";
import { applyRetention } from "../../storage/testing/retention.ts";
import { PromisedRecords } from "./promised-records.ts";
import { nameOf, SYNCED, type WalDirectory } from "./wal-directory.ts";

/** One process of a broker. After its death, nothing that its logs report counts. */
export interface MortalProcess {
  readonly directory: WalDirectory;
  readonly below: Below;
  readonly isDead: boolean;
  /** The next fsync of a segment or a write-ahead log fails, if its path starts with one of these. */
  readonly failing: Set<string>;
}

const KINDS: readonly Partial<LogConfig>[] = [
  { retentionBytes: 1500 },
  { isCompacted: true, deletesOld: false },
  { tiering: TIERING },
];

/** The random operations on one partition, beside its producer. */
export class PartitionLife {
  readonly partition: number;
  /** Why the partition may be reported as possibly incomplete; null if it may not. */
  cause: string | null = null;
  /** Null while the log is closed. */
  log: PartitionLog | null = null;
  readonly #promised = new PromisedRecords();
  readonly #synced: LogConfig;
  #config: LogConfig;
  #process!: MortalProcess;
  /** Nothing may be appended, and no acknowledgement counts. */
  #isPaused = true;
  /** A segment was damaged, and is not repaired yet. */
  #isDamaged = false;
  /** No record was acknowledged since the creation or a truncation, so a power loss may undo a change of names. */
  #areNamesUnsynced = true;
  #syncedEndAtFailure = FIRST_OFFSET;
  #epoch = 0;
  #serial = 0;

  constructor(partition: number, segmentBytes: number) {
    this.partition = partition;
    this.#synced = { ...SYNCED, segmentBytes, retentionMs: -1, ...KINDS[partition % KINDS.length] };
    this.#config = this.#synced;
  }

  /** Checks the log that a new process has recovered. */
  async begin(process: MortalProcess): Promise<void> {
    this.#process = process;
    this.#config = this.#synced;
    await this.#adopt(process.directory.logs[this.partition]!);
  }

  async #adopt(log: PartitionLog): Promise<void> {
    const process = this.#process;
    this.#isPaused = true;
    this.log = log;
    log.configure(this.#config);
    log.listen({
      onAckable: () => {
        if (process.isDead || this.#isPaused || !mustSync(this.#config)) return;
        this.#promised.acknowledgedEnd = Math.max(this.#promised.acknowledgedEnd, log.ackableEnd);
        this.#areNamesUnsynced = false;
      },
      onLogFailure: () => {
        if (!process.isDead) this.#syncedEndAtFailure = log.syncedEnd;
      },
    });
    // A crash may leave a range listed that was repaired.
    if (log.damage.ranges.length > 0) for (const segment of log.segments) await log.verifySegment(segment);
    await (this.#isDamaged ? this.#promised.checkReadable(log) : this.#promised.check(log));
    // No other replica could supply the damaged records.
    const isDamaged = this.#isDamaged || log.damage.ranges.length > 0;
    if (isDamaged) return await this.#recreate(log, "remove");
    this.#promised.continueWith(log);
    this.#epoch++;
    this.#isPaused = false;
  }

  /** Appends a record, unless the log takes none now. Most are small enough for the write-ahead log. */
  append(valueBytesMax: number): void {
    const { log } = this;
    const { below, directory } = this.#process;
    if (log === null || this.#isPaused || log.hasFailed) return;
    const key = `key-${below(4)}`;
    const value = `${this.#serial++}`.padEnd(below(30) === 0 ? 2500 : below(valueBytesMax), ".");
    const batch = buildBatch([{ key, value, timestamp: 1000 }]);
    const epoch = this.#epoch as LeaderEpoch;
    const { baseOffset } = log.appendAsLeader(batch, { leaderEpoch: epoch, nowMs: directory.clock.now() });
    this.#promised.records[baseOffset] = { key, value, epoch, batch: batch.slice() };
  }

  /** Recovery cannot tell the remains of an unfinished write or truncation from damage (docs/adr/0008). */
  onPowerLoss(): void {
    const { records, acknowledgedEnd } = this.#promised;
    if (records.length > acknowledgedEnd || this.#areNamesUnsynced) this.cause ??= "its end was not durable";
  }

  get isAcknowledged(): boolean {
    return this.log!.hasFailed || this.log!.ackableEnd === this.log!.logEnd;
  }

  /** One random operation, or the recovery of the log if it has failed. */
  async doSomething(): Promise<void> {
    const log = this.log!;
    if (log.hasFailed) return await this.#reopenFailed(log);
    try {
      await this.#operate(log);
    } catch (error) {
      if (this.log?.hasFailed !== true || this.#process.isDead) throw error;
    }
  }

  async #operate(log: PartitionLog): Promise<void> {
    const choice = this.#process.below(16);
    if (choice <= 2) return await this.#truncate(log);
    if (choice <= 6) return await this.#shorten(log);
    if (choice === 7) return await this.#empty(log);
    if (choice === 8) return await this.#recreate(log, this.#process.below(2) === 0 ? "remove" : "setAside");
    if (choice === 9) return await this.#closeAndOpen(log);
    if (choice === 10) return await this.#damageAndRepair(log);
    if (choice === 11) return await this.#sync(log);
    if (choice === 12) return await log.flush();
    if (choice === 13) return log.startEpoch(++this.#epoch as LeaderEpoch);
    if (choice === 14) return await this.#leaveUnsynced(log);
    this.#process.failing.add(log.folder);
  }

  async #truncate(log: PartitionLog): Promise<void> {
    const promised = this.#promised;
    const committedEnd = Math.max(promised.keptFrom, promised.compactedEnd, log.remote?.endOffset ?? 0);
    const end = offset(Math.max(committedEnd, log.logEnd - 1 - this.#process.below(6)));
    this.#isPaused = true;
    this.#areNamesUnsynced = true;
    promised.acknowledgedEnd = Math.min(promised.acknowledgedEnd, end);
    await log.truncateTo(end);
    promised.records.length = log.logEnd;
    this.#epoch++;
    this.#isPaused = false;
  }

  /** A reset or a restart, often at the base offset of a segment, so that a file name is used again. */
  async #empty(log: PartitionLog): Promise<void> {
    const { below, directory } = this.#process;
    const start = below(3) === 0 ? offset(log.logEnd + below(5)) : log.segments.at(-1)!.baseOffset;
    const producerSnapshot = encodeSnapshot(new ProducerStates());
    const point = { offset: start, logStart: FIRST_OFFSET, remote: remoteState(start), producerSnapshot };
    this.#isPaused = true;
    this.#areNamesUnsynced = true;
    this.#promised.acknowledgedEnd = 0;
    if (start < directory.folder.checkpointOf(log.folder)!.highWatermark) this.cause = "it drops committed records";
    await (this.#config.tiering !== null && start > 0 ? log.restartAt(point) : log.resetTo(start));
    this.#promised.restartAt(start);
    // As a follower does before it appends again.
    const stored = directory.folder.checkpointOf(log.folder)!;
    if (start < stored.recoveryPoint || log.logStart < stored.logStart) await this.#checkpoint(log);
    this.#epoch++;
    this.#isPaused = false;
  }

  #checkpoint(log: PartitionLog): Promise<void> {
    return this.#process.directory.store.checkpoint([{ ...nameOf(this.partition), log, highWatermark: FIRST_OFFSET }]);
  }

  /** Compaction, local retention or retention, whichever the topic has. */
  async #shorten(log: PartitionLog): Promise<void> {
    const { clock, disk } = this.#process.directory;
    const promised = this.#promised;
    const end = offset(Math.max(log.logStart, promised.acknowledgedEnd));
    const nowMs = clock.now();
    if (this.#config.isCompacted) {
      promised.compactedEnd = Math.max(promised.compactedEnd, end);
      const limits = { keyBytesMax: 1 << 14, bytesPerSecond: Number.MAX_SAFE_INTEGER };
      const request = { lastStableOffset: end, nowMs, hashKey: [1, 2, 3, 4], ...limits } as const;
      await log.compaction.run(new SegmentCleaner(disk.mount(), clock), request);
      return;
    }
    promised.keptFrom = Math.max(promised.keptFrom, end);
    if (this.#config.tiering === null) {
      await applyRetention(log, { highWatermark: end, nowMs, storeStart: () => this.#checkpoint(log) });
    } else if (end > log.logStart && (await log.setRemote(uploadedOf(log, end, { startOffset: log.logStart })))) {
      await log.dropLocalBelow(end);
    }
  }

  async #recreate(log: PartitionLog, how: "remove" | "setAside"): Promise<void> {
    const { store, disk } = this.#process.directory;
    const name = nameOf(this.partition);
    const { cause } = this;
    this.#isPaused = true;
    this.log = null;
    this.#promised.acknowledgedEnd = 0;
    this.cause = "its directory was being removed";
    await log.close({ isDoomed: true });
    await store[how](name);
    // A directory whose entries cannot be kept stays, without an error.
    assert((await disk.list(log.folder)).length === 0, "the directory is gone");
    this.cause = cause;
    this.#promised.restartAt(0);
    this.#isDamaged = false;
    this.#areNamesUnsynced = true;
    await this.#open(log.folder);
  }

  async #closeAndOpen(log: PartitionLog): Promise<void> {
    this.#isPaused = true;
    await log.close();
    if (log.hasFailed) return;
    this.log = null;
    this.#promised.acknowledgedEnd = log.logEnd;
    await this.#open(log.folder);
  }

  async #open(folder: string): Promise<void> {
    // An I/O error in a first attempt would stop the broker.
    this.#process.failing.delete(folder);
    await this.#adopt((await this.#process.directory.store.open(nameOf(this.partition), this.#config)).log);
  }

  /** The log stays offline for a while, in which the ring may wrap. */
  async #reopenFailed(log: PartitionLog): Promise<void> {
    const { below, directory } = this.#process;
    const { store, clock } = directory;
    const name = nameOf(this.partition);
    this.log = null;
    this.cause = "it has failed";
    await store.markFailed(name);
    await log.close();
    await sleep(clock, below(200));
    let stored = null;
    while (stored === null && !this.#process.isDead) {
      stored = await store.reopen(name, this.#config, { syncedEnd: this.#syncedEndAtFailure });
    }
    if (stored !== null) await this.#adopt(stored.log);
  }

  async #damageAndRepair(log: PartitionLog): Promise<void> {
    const { records, acknowledgedEnd, keptFrom } = this.#promised;
    const segment = log.segments.findLast(({ baseOffset }) => baseOffset < acknowledgedEnd);
    const isPlain = this.#config.tiering === null && !this.#config.isCompacted;
    if (!isPlain || segment === undefined || segment.baseOffset < keptFrom) return;
    this.#isDamaged = true;
    this.cause = "a segment was damaged";
    this.#process.directory.disk.corrupt(segment.path, records[segment.baseOffset]!.batch.length - 1);
    await log.verifySegment(segment);
    const highWatermark = offset(acknowledgedEnd);
    const source: Source = async ({ from, to }) => ({
      kind: "batches",
      batches: records.slice(from, to).map((record) => record!.batch),
      highWatermark,
      supersededEnd: FIRST_OFFSET,
      supersededEpoch: NO_EPOCH,
      uncommitted: [],
    });
    await log.repair.attempt({ sources: [source], highWatermark, skip: [] });
    assert(log.damage.ranges.length === 0, "the repair succeeds");
    this.#isDamaged = log.hasFailed;
  }

  async #sync(log: PartitionLog): Promise<void> {
    const end: Offset = log.writtenEnd;
    if (!(await log.sync()) || this.#process.isDead) return;
    this.#promised.acknowledgedEnd = Math.max(this.#promised.acknowledgedEnd, end);
  }

  /** `flush.messages` has its default for a moment. */
  async #leaveUnsynced(log: PartitionLog): Promise<void> {
    const { below, directory } = this.#process;
    this.#config = { ...this.#synced, flushMessages: defaultLogConfig.flushMessages };
    log.configure(this.#config);
    await sleep(directory.clock, below(20));
    this.#config = this.#synced;
    log.configure(this.#config);
  }
}
