import { crc32c } from "#base/crc32c.ts";
import { isTidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, NO_EPOCH, NO_OFFSET, type Offset, type TopicId } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import { isDeclaredLost } from "#contract/replica-standing.ts";
import type { SetAsideSummary } from "#contract/set-aside.ts";
import type { AskBroker } from "#protocol/question.ts";
import type { ClusterView } from "../replication/cluster-view.ts";
import { keptFrom } from "../replication/discard-rule.ts";
import type { RecordKeeper, RemovedReplica } from "../replication/follower/record-keeper.ts";
import { LostCopyLeft } from "../replication/damage/lost-copy.ts";
import { epochBefore } from "../replication/leader-epochs.ts";
import type { ComparedReplica, StoredName } from "../replication/log-store.ts";
import { folderOf } from "../storage/directory/data-folder.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { Service } from "../tasks/services.ts";
import type { Task } from "../tasks/task.ts";
import { copyLogEnd, deleteCopy, forEachSegment, segmentsIn, syncSegments } from "./copy-files.ts";
import { type CopyName, directoryOf, parseDirectory, temporaryOf } from "./copy-name.ts";
import { type Cursor, type Page, readPage } from "./copy-reader.ts";
import { LeaderLog, LeaderUnavailable } from "./leader-log.ts";
import { PendingCopies, type PendingHost } from "./pending-copies.ts";
import { UnreplayedFiles } from "./unreplayed-files.ts";

const EXPIRY_CHECK_MS = 10_000;
/** Each copy holds a few MiB of memory while it is written. */
const COPIES_AT_ONCE = 4;
/** Removed replicas that are compared with their leaders at a time. */
const COMPARISONS_AT_ONCE = 64;
const ALL_OFFSETS = { from: FIRST_OFFSET, to: Number.MAX_SAFE_INTEGER as Offset };
const UNKNOWN_RANGE = { from: FIRST_OFFSET, to: NO_OFFSET, epochBefore: NO_EPOCH, lastEpoch: NO_EPOCH };

export interface Copy extends CopyName {
  /** Names the copy in commands. It is derived from the directory's name. */
  readonly id: string;
  readonly sizeBytes: number;
}

interface SetAsideHost extends PendingHost {
  readonly cluster: Pick<ClusterView, "topic" | "partition" | "isDeleted">;
  readonly ask: AskBroker;
  /** Null while the metadata does not have the topic. */
  retentionOf(topicId: TopicId): Pick<LogConfig, "deletesOld" | "retentionMs"> | null;
  /** The controller must learn of it before a removal is confirmed, or a scale-down could delete this disk. */
  onFirstCopy(): void;
}

type KeepRequest = Parameters<RecordKeeper["keep"]>[1];
type RemovalRequest = Parameters<RecordKeeper["keepMissing"]>[1];

/** The possibly committed records that this broker's replicas had to delete (docs/adr/0053). Idle without any. */
export class SetAsideRecords implements RecordKeeper, Service {
  /** Attempts to set records aside that a disk error ended. */
  failureCount = 0;
  readonly pending: PendingCopies;
  readonly unreplayed: UnreplayedFiles;
  readonly #host: SetAsideHost;
  /** By directory. */
  readonly #copies = new Map<string, Copy>();
  /** The copies of deleted topics, until their deletion succeeds. */
  readonly #obsolete = new WeakSet<Copy>();
  readonly #writers = new Semaphore(COPIES_AT_ONCE);
  readonly #comparisons = new Semaphore(COMPARISONS_AT_ONCE);
  /** Serializes reads and deletions. */
  readonly #turns = new Semaphore(1);
  readonly #expiry: Task;

  constructor(host: SetAsideHost) {
    this.#host = host;
    this.pending = new PendingCopies(host, (name) => this.#announce(name));
    this.unreplayed = new UnreplayedFiles(host, this.pending);
    this.#expiry = host.tasks.add({
      intervalMs: () => EXPIRY_CHECK_MS,
      isDue: () => this.#copies.size > 0,
      step: () => this.#deleteDue(this.copies),
      onError: host.onBug,
    });
  }

  /** Finds the copies that earlier processes left. To be called before the logs are recovered. */
  async load(): Promise<void> {
    for (const directory of await this.#host.disk.list("")) {
      const name = parseDirectory(directory);
      if (name === null) this.unreplayed.adopt(directory);
      else if (name.reason === "pending" || name.reason === "unreplayed") this.pending.adopt(name);
      else await this.#add(name);
    }
  }

  onSession(): void {
    this.pending.start();
  }

  async close(): Promise<void> {
    await this.pending.stop();
    await this.#turns.pass(async () => undefined);
  }

  get copies(): Copy[] {
    return [...this.#copies.values()];
  }

  /** Null without copies. */
  get summary(): SetAsideSummary | null {
    if (this.#copies.size === 0) return null;
    return { copies: this.#copies.size, sizeBytes: this.copies.reduce((sum, copy) => sum + copy.sizeBytes, 0) };
  }

  /** Null for an invalid cursor, or if the copy was deleted meanwhile. @throws TidemarkError for a disk error */
  read(copy: Copy, cursor: Cursor | null): Promise<Page | null> {
    const directory = directoryOf(copy);
    return this.#turns.pass(async () =>
      this.#copies.has(directory) ? await readPage(this.#host.disk, directory, cursor) : null,
    );
  }

  /** Unix time; null if the copy stays until it is released. Retention counts from the time of the copy. */
  expiresAtMs({ topicId, atMs }: Copy): number | null {
    const config = this.#host.retentionOf(topicId);
    if (config === null || !config.deletesOld || config.retentionMs < 0) return null;
    return Number.isSafeInteger(atMs + config.retentionMs) ? atMs + config.retentionMs : null;
  }

  async keep(replica: ComparedReplica, request: KeepRequest): Promise<boolean> {
    try {
      await this.#writers.pass(() => this.#copy(replica, request, "truncated"));
      return request.isWanted();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.failureCount++;
      const fields = { topic: replica.topic, partition: replica.partition, why: error.message };
      this.#host.logger.error("cannot set aside possibly committed records; keeping the log and retrying", fields);
      return false;
    }
  }

  async #copy(replica: ComparedReplica, { from, isWanted }: KeepRequest, reason: CopyName["reason"]): Promise<void> {
    if (!isWanted()) return;
    const { disk } = this.#host;
    const name: CopyName = { ...this.#originOf(replica), ...rangeOf(replica, from), reason };
    // A crash or an election may have come between an earlier copy and its truncation.
    if (this.copies.some((copy) => contains(copy, name))) return await disk.syncFolder("");
    const directory = temporaryOf(name);
    try {
      const unreadableOffsets = await copyLogEnd(disk, replica.log, { directory, from: name.from, isWanted });
      if (!isWanted()) return;
      if (unreadableOffsets > 0) {
        const fields = { topic: replica.topic, partition: replica.partition, unreadableOffsets };
        this.#host.logger.error("cannot set aside damaged records", fields);
      }
      if ((await segmentsIn(disk, directory)).length === 0) return;
      await disk.rename(directory, directoryOf(name));
      await this.#announce(name);
      await disk.syncFolder("");
    } finally {
      await disk.remove(directory);
    }
  }

  async keepMissing(
    replica: RemovedReplica | StoredName,
    request: RemovalRequest,
  ): Promise<{ keepFrom?: Offset } | null> {
    const { isWanted } = request;
    const missing = await this.#comparisons.pass(() => this.#compare(replica, request));
    if (missing === "retry") return null;
    if (missing === "none" || !("log" in replica)) return {};
    let isCopied = false;
    const copy = async (): Promise<void> => {
      try {
        await this.#writers.pass(() => this.#copy(replica, { from: missing, isWanted }, "removed"));
        isCopied = true;
      } catch (error) {
        if (!isTidemarkError(error)) throw error;
        const fields = { topic: replica.topic, partition: replica.partition, why: error.message };
        this.#host.logger.warn("cannot copy possibly committed records; setting aside the whole directory", fields);
      }
    };
    // Renaming the directory needs no space, so a full or failing disk does not block the removal.
    if (missing > replica.log.localStart) await replica.maintain(copy);
    if (!isWanted()) return null;
    return isCopied ? {} : { keepFrom: missing };
  }

  /** Settles the pending copies, and resolves to the first possibly committed offset that the leader lacks. */
  async #compare(replica: RemovedReplica | StoredName, request: RemovalRequest): Promise<Offset | "none" | "retry"> {
    const { row, isWanted } = request;
    if (!isWanted()) return "retry";
    const leader = new LeaderLog(this.#host.ask, replica.topic, row);
    try {
      // The row may be out of date, so nothing is deleted until its leader has responded.
      await leader.endOf(row.leaderEpoch);
      await this.pending.settleRemoved(leader, request);
      if (!("log" in replica)) return "none";
      return keptFrom(replica, row, await leader.compareLog(replica.log)) ?? "none";
    } catch (error) {
      if (!(error instanceof LeaderUnavailable)) throw error;
      return "retry";
    }
  }

  /**
   * Sets aside the whole directory of a closed log with a `keepFrom`. A log that could not be opened cannot be
   * compared, so it is set aside after any possibly lossy election. False if the caller may delete the directory.
   * @param rename  durably gives the partition's directory another name
   * @throws LostCopyLeft
   */
  async keepRemoved(
    replica: StoredName | ComparedReplica,
    rename: (to: string) => Promise<void>,
    keepFrom?: Offset,
  ): Promise<boolean> {
    const { disk, cluster } = this.#host;
    const row = cluster.partition(replica.topicId, replica.partition);
    const isLost = isDeclaredLost(row, this.#host.me);
    if (isLost) await this.pending.reportWithin(replica, ALL_OFFSETS);
    const isNeeded = "log" in replica ? keepFrom !== undefined : isLost || row?.lossyEpoch !== undefined;
    if (!isNeeded || cluster.isDeleted(replica.topicId)) return false;
    const range = "log" in replica ? rangeOf(replica, keepFrom!) : UNKNOWN_RANGE;
    const name: CopyName = { ...this.#originOf(replica), ...range, reason: "removed" };
    const folder = folderOf(replica.topic, replica.partition);
    // The rename deletes nothing, so an error does not prevent it.
    await this.#orWarn(name, async () => {
      await syncSegments(disk, folder, "log" in replica ? replica.log.syncedEnd : FIRST_OFFSET);
      await disk.syncFolder(folder);
    });
    await rename(directoryOf(name)).catch(async (cause: unknown) => {
      // An error after the rename itself concerns the whole data directory.
      if (!isLost || !isTidemarkError(cause) || !(await disk.list("")).includes(folder)) throw cause;
      throw new LostCopyLeft(cause.code, cause.message, { cause });
    });
    await this.#announce(name);
    return true;
  }

  /** @throws TidemarkError for a disk error */
  release(copy: Copy): Promise<void> {
    return this.#delete(copy, "an administrator released them");
  }

  async deleteTopic(topicId: TopicId): Promise<void> {
    await this.pending.deleteTopic(topicId);
    const copies = this.copies.filter((copy) => copy.topicId === topicId);
    for (const copy of copies) this.#obsolete.add(copy);
    await this.#deleteDue(copies);
  }

  async #deleteDue(copies: readonly Copy[]): Promise<void> {
    for (const copy of copies) {
      const isObsolete = this.#obsolete.has(copy);
      if (!isObsolete && (this.expiresAtMs(copy) ?? Infinity) > this.#host.clock.now()) continue;
      await this.#orWarn(copy, () => this.#delete(copy, isObsolete ? "the topic was deleted" : "retention.ms passed"));
    }
  }

  #delete(copy: Copy, why: string): Promise<void> {
    const { disk, logger } = this.#host;
    return this.#turns.pass(async () => {
      if (!this.#copies.has(directoryOf(copy))) return;
      await deleteCopy(disk, copy);
      this.#copies.delete(directoryOf(copy));
      logger.info("deleted set-aside records", { ...this.#fieldsOf(copy), why });
    });
  }

  async #announce(name: CopyName): Promise<void> {
    const copy = await this.#add(name);
    this.#host.logger.warn("set aside possibly committed records; see `tidemark set-aside list`", this.#fieldsOf(copy));
  }

  async #add(name: CopyName): Promise<Copy> {
    const directory = directoryOf(name);
    let sizeBytes = 0;
    await this.#orWarn(name, () => forEachSegment(this.#host.disk, directory, (file) => (sizeBytes += file.sizeBytes)));
    const copy = { ...name, id: crc32c(Buffer.from(directory)).toString(16).padStart(8, "0"), sizeBytes };
    this.#copies.set(directory, copy);
    if (this.#copies.size === 1) this.#host.onFirstCopy();
    this.#expiry.wakeWithin(EXPIRY_CHECK_MS);
    return copy;
  }

  /** A disk error in a copy must not stop the broker. */
  async #orWarn(name: CopyName, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.#host.logger.warn("cannot access set-aside records", { folder: directoryOf(name), why: error.message });
    }
  }

  #originOf({ topicId, partition }: StoredName): Pick<CopyName, "topicId" | "partition" | "atMs"> {
    return { topicId, partition, atMs: Math.floor(this.#host.clock.now()) };
  }

  #fieldsOf({ topicId, partition, id, from, to, reason }: Copy): Record<string, string | number> {
    return { topic: this.#host.cluster.topic(topicId)?.name ?? topicId, partition, id, from, to, reason };
  }
}

function rangeOf({ log }: ComparedReplica, offset: Offset): typeof UNKNOWN_RANGE {
  const from = higherOffset(offset, log.localStart);
  return { from, to: log.logEnd, epochBefore: epochBefore(log, from), lastEpoch: log.lastEpoch };
}

/**
 * Two logs that have the same leader epoch at an offset have the same records up to that offset. A copy that recovery
 * made may have gaps, and has no `epochBefore`.
 */
const contains = (copy: CopyName, part: CopyName): boolean =>
  copy.topicId === part.topicId &&
  copy.partition === part.partition &&
  copy.lastEpoch === part.lastEpoch &&
  copy.to === part.to &&
  (copy.epochBefore !== NO_EPOCH || (part.epochBefore === NO_EPOCH && copy.from === part.from)) &&
  copy.from <= part.from;
