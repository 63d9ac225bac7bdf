import type { Clock } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import {
  type BrokerId,
  higherOffset,
  type LeaderEpoch,
  NO_EPOCH,
  type Offset,
  type PartitionIndex,
  partitionKey,
  plusRecords,
  type TopicId,
} from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { type OffsetRange, overlaps } from "#base/offset-ranges.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { PartitionName } from "#contract/control.ts";
import { type KnownLoss, NO_LOSS } from "#contract/known-loss.ts";
import { mayHaveCopy } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Disk } from "#ports/disk.ts";
import type { ClusterView } from "../replication/cluster-view.ts";
import { type Comparison, comparisonOf, lossSince, mustKeepBatch } from "../replication/discard-rule.ts";
import type { StoredName } from "../replication/log-store.ts";
import type { Replica } from "../replication/replica.ts";
import type { StrandedBatch } from "../storage/recovery/stranded-batches.ts";
import { batchPositions, lastOffsetOf, leaderEpochOf } from "#protocol/records/record-batch.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { Task } from "../tasks/task.ts";
import { deleteCopy, forEachSegment, segmentsIn } from "./copy-files.ts";
import { type CopyName, directoryOf } from "./copy-name.ts";
import { type Cursor, readFrom, readPage } from "./copy-reader.ts";
import type { LeaderLog } from "./leader-log.ts";
import { writePending } from "./pending-files.ts";

const CHECK_MS = 1000;

export interface PendingHost {
  readonly me: BrokerId;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly tasks: Scheduler;
  readonly logger: Logger;
  readonly cluster: Pick<ClusterView, "partition" | "isDeleted">;
  replicaOf(
    topicId: TopicId,
    partition: PartitionIndex,
  ): Pick<Replica, "log" | "alignedEpoch" | "damageReport" | "isClosed"> | undefined;
  onBug(error: unknown): void;
}

interface PendingCopy extends CopyName {
  /**
   * The losses since the copy was made. The controller clears the row's `lossyEpoch` once all replicas are in sync, so
   * they are unknown (null) for a copy of an earlier process.
   */
  loss: KnownLoss | null;
  /** Where the last read ended. A copy has no index. */
  cursor?: Cursor | null;
}

type Verdict = "wait" | "release" | "report";

/**
 * The intact batches that recovery has truncated, until the replica is in sync and knows whether the partition has lost
 * them (docs/adr/0053). Idle without any.
 */
export class PendingCopies {
  readonly #host: PendingHost;
  readonly #announce: (name: CopyName) => Promise<void>;
  /** By partition key. */
  readonly #copies = new Map<string, Set<PendingCopy>>();
  readonly #turns = new Semaphore(1);
  readonly #checks: Task;
  #lastAtMs = -1;
  #state: "starting" | "running" | "stopped" = "starting";

  /** @param announce  takes over a copy whose records may be lost */
  constructor(host: PendingHost, announce: (name: CopyName) => Promise<void>) {
    this.#host = host;
    this.#announce = announce;
    this.#checks = host.tasks.add({
      intervalMs: () => CHECK_MS,
      isDue: () => this.#state === "running" && this.#copies.size > 0,
      step: async () => {
        for (const copy of this.#all) await this.#settle(copy, () => this.#judge(copy));
      },
      onError: host.onBug,
    });
  }

  /** Adds a copy that an earlier process left. */
  adopt(name: CopyName): void {
    this.#add({ ...name, loss: null });
  }

  /** See KeepStranded. */
  async keep({ topic, topicId, partition }: StoredName, batches: AsyncIterable<StrandedBatch>): Promise<void> {
    const { disk, logger } = this.#host;
    const newOrigin = () => ({ topicId, partition, atMs: this.#uniqueTimeMs(), reason: "pending" as const });
    const added: PendingCopy[] = [];
    try {
      for await (const name of writePending(disk, batches, newOrigin)) {
        added.push({ ...name, loss: NO_LOSS });
        this.#add(added.at(-1)!);
        const fields = { topic, partition, from: name.from, to: name.to };
        logger.info("copied the intact batches after a gap before removing them from the log", fields);
      }
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      // The caller keeps the originals, and each of its retries would copy them again.
      for (const copy of added) await this.#settle(copy, async () => "release");
      // DISK_FULL would stop the broker, whose other partitions may free space.
      const why = `cannot set aside possibly committed records: ${error.message}`;
      throw new TidemarkError("DISK_FAILED", why, { cause: error });
    }
  }

  /**
   * Keeps batches of a write-ahead log. They have no `lastEpoch`, so `read` never returns them. An older version may
   * have run since they were written, so their losses are unknown.
   * @throws TidemarkError for a disk error
   */
  async keepUnreplayed({ topicId, partition }: PartitionName, batches: Iterable<Uint8Array>): Promise<void> {
    const newOrigin = () => ({ topicId, partition, atMs: this.#uniqueTimeMs(), reason: "unreplayed" as const });
    for await (const name of writePending(this.#host.disk, batches, newOrigin)) this.adopt(name);
  }

  /** The time makes the names of two copies with the same offsets unique. */
  #uniqueTimeMs(): number {
    return Math.max(Math.floor(this.#host.clock.now()), this.#lastAtMs + 1);
  }

  noteRow(row: PartitionRow): void {
    for (const copy of this.#copies.get(partitionKey(row)) ?? []) {
      if (copy.loss !== null) copy.loss = lossSince(copy.loss, row);
    }
  }

  endOf(partition: PartitionName): Offset | undefined {
    return this.#copies
      .get(partitionKey(partition))
      ?.values()
      .map(({ to }) => to)
      .reduce(higherOffset);
  }

  /** Consecutive intact batches, the first of which starts at `from`. @throws TidemarkError for a disk error */
  read(partition: PartitionName, from: Offset): Promise<Uint8Array[]> {
    return this.#turns.pass(async () => {
      const copies = [...(this.#copies.get(partitionKey(partition)) ?? [])];
      const holders = copies.filter((copy) => copy.lastEpoch !== NO_EPOCH && copy.from <= from && from < copy.to);
      // One recovery found batches out of order, so an offset is damaged or belongs to another partition.
      if (new Set(holders.map(({ atMs }) => atMs)).size < holders.length) return [];
      for (const copy of holders.sort((one, other) => other.atMs - one.atMs)) {
        const { batches, next } = await readFrom(this.#host.disk, directoryOf(copy), {
          from,
          hint: copy.cursor ?? null,
        });
        copy.cursor = next;
        if (batches.length > 0) return batches;
      }
      return [];
    });
  }

  /** The lowest offset above `from` at which consecutive batches start. @throws TidemarkError for a disk error */
  startAfter(partition: PartitionName, from: Offset): Promise<Offset | undefined> {
    return this.#turns.pass(async () => {
      const starts: Offset[] = [];
      for (const copy of this.#copies.get(partitionKey(partition)) ?? []) {
        if (copy.lastEpoch !== NO_EPOCH) starts.push(...(await segmentsIn(this.#host.disk, directoryOf(copy))));
      }
      return starts.sort((one, other) => one - other).find((start) => start > from);
    });
  }

  /** To be called once the broker has the metadata. */
  start(): void {
    if (this.#state === "starting") this.#state = "running";
    if (this.#copies.size > 0) this.#checks.wakeWithin(CHECK_MS);
  }

  async stop(): Promise<void> {
    this.#state = "stopped";
    await this.#turns.pass(async () => undefined);
  }

  /**
   * Compares the copies of a removed replica with the leader's log. The controller keeps `lossyEpoch` until this broker
   * confirms the removal.
   * @throws LeaderUnavailable
   */
  async settleRemoved(leader: LeaderLog, { row, isWanted }: { row: PartitionRow; isWanted(): boolean }): Promise<void> {
    for (const copy of this.#copies.get(partitionKey(row)) ?? []) {
      await this.#settle(copy, async () => {
        const isLost = await hasLostBatch(this.#host.disk, copy, { row, compare: (epoch) => leader.compare(epoch) });
        if (!isWanted()) return "wait";
        return isLost ? "report" : "release";
      });
    }
  }

  /** Precedes a skip, whose placeholders would pass for the records. @throws TidemarkError if a copy stays pending */
  async reportWithin(name: StoredName, range: OffsetRange): Promise<void> {
    const within = () => [...(this.#copies.get(partitionKey(name)) ?? [])].filter((copy) => overlaps(copy, range));
    for (const copy of within()) await this.#settle(copy, async () => "report");
    if (within().length > 0) throw new TidemarkError("DISK_FAILED", "cannot set aside possibly committed records");
  }

  async deleteTopic(topicId: TopicId): Promise<void> {
    for (const copy of this.#all) if (copy.topicId === topicId) await this.#settle(copy, async () => "release");
  }

  get #all(): PendingCopy[] {
    return [...this.#copies.values()].flatMap((copies) => [...copies]);
  }

  #add(copy: PendingCopy): void {
    const key = partitionKey(copy);
    this.#copies.set(key, (this.#copies.get(key) ?? new Set<PendingCopy>()).add(copy));
    this.#lastAtMs = Math.max(this.#lastAtMs, copy.atMs);
    this.#checks.wakeWithin(CHECK_MS);
  }

  /** After a disk error the copy stays pending. */
  #settle(copy: PendingCopy, judge: () => Promise<Verdict>): Promise<void> {
    const { disk, logger, cluster } = this.#host;
    const key = partitionKey(copy);
    return this.#turns.pass(async () => {
      const copies = this.#copies.get(key);
      if (this.#state === "stopped" || copies?.has(copy) !== true) return;
      try {
        const verdict = cluster.isDeleted(copy.topicId) ? "release" : await judge();
        if (verdict === "wait") return;
        await (verdict === "release" ? deleteCopy(disk, copy) : this.#report(copy));
        copies.delete(copy);
        if (copies.size === 0) this.#copies.delete(key);
      } catch (error) {
        if (!isTidemarkError(error)) throw error;
        logger.warn("cannot access set-aside records", { folder: directoryOf(copy), why: error.message });
      }
    });
  }

  async #report({ loss: _, cursor: __, ...copy }: PendingCopy): Promise<void> {
    const { disk } = this.#host;
    if (!(await disk.list("")).includes(directoryOf(copy))) return;
    // Retention counts from the time at which an administrator can know of the copy.
    this.#lastAtMs = this.#uniqueTimeMs();
    const name: CopyName = { ...copy, atMs: this.#lastAtMs, reason: "truncated" };
    await disk.rename(directoryOf(copy), directoryOf(name));
    await this.#announce(name);
    await disk.syncFolder("");
  }

  async #judge(copy: PendingCopy): Promise<Verdict> {
    const { me, cluster } = this.#host;
    const row = cluster.partition(copy.topicId, copy.partition);
    if (row === undefined || !mayHaveCopy(row, me)) return "report";
    this.noteRow(row);
    const replica = this.#host.replicaOf(copy.topicId, copy.partition);
    if (replica === undefined) return "wait";
    if (replica.damageReport.unavailable?.some((range) => overlaps(range, copy)) === true) return "report";
    const { log } = replica;
    const hasAllCommitted = (): boolean =>
      cluster.partition(copy.topicId, copy.partition) === row &&
      row.isr.includes(me) &&
      replica.alignedEpoch === row.leaderEpoch &&
      !(replica.isClosed || log.hasFailed || log.damage.ranges.some((range) => overlaps(range, copy)));
    if (!hasAllCommitted()) return "wait";
    // The copy may be the only synced one.
    await log.flush();
    const compare = async (epoch: LeaderEpoch): Promise<Comparison> =>
      comparisonOf(epoch, { end: log.endOffsetFor(epoch), logStart: log.logStart });
    const isLost = await hasLostBatch(this.#host.disk, copy, { row, compare });
    if (!hasAllCommitted()) return "wait";
    return isLost ? "report" : "release";
  }
}

/** Whether the copy has a batch that must be kept, or bytes that cannot be read. */
async function hasLostBatch(
  disk: Disk,
  copy: PendingCopy,
  { row, compare }: { row: PartitionRow; compare(epoch: LeaderEpoch): Promise<Comparison> },
): Promise<boolean> {
  const loss = lossSince(copy.loss, row);
  if (loss.lossyEpoch <= 0) return false;
  const mayHaveDamagedEpochs = copy.reason === "pending" && copy.lastEpoch === NO_EPOCH;
  let unreadBytes = 0;
  await forEachSegment(disk, directoryOf(copy), (file) => (unreadBytes += file.sizeBytes));
  let cursor: Cursor | null = null;
  do {
    const page = await readPage(disk, directoryOf(copy), cursor);
    if (page === null) return true;
    for (const at of batchPositions(page.records)) {
      const [last, epoch] = [lastOffsetOf(page.records, at), leaderEpochOf(page.records, at)];
      // The epoch of a batch that did not fit its neighbours may be damaged, so it does not date the batch.
      if (epoch >= loss.lossyEpoch && mayHaveDamagedEpochs) return true;
      if (mustKeepBatch({ epoch, from: last, to: plusRecords(last, 1) }, await compare(epoch), loss)) return true;
    }
    unreadBytes -= page.records.length;
    cursor = page.next;
  } while (cursor !== null);
  return unreadBytes > 0;
}
