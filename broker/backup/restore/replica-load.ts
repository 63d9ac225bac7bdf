import { higherOffset, type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import { historyStart } from "../../replication/log-history.ts";
import type { Replica } from "../../replication/replica.ts";
import { isValidPoint } from "../../replication/tiered/remote-states.ts";
import { restartAtPoint } from "../../replication/tiered/tiered-replica.ts";
import type { RestartPoint } from "../../storage/remote/remote-state.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import { hasHoleInHistory, type IntactEntry, intactPartOf } from "../format/intact-entry.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { nextPlaceholder, withDoubtfulAborted } from "./holes.ts";

/** The batches of a restore point cannot be appended to a log. */
class LoadError extends Error {
  override readonly name = "LoadError";
}

export const isLoadError = (error: unknown): error is LoadError => Error.isError(error) && error.name === "LoadError";

/**
 * Writes one entry of a restore point into the log of its leader, in one leader epoch. Every replica's log is a prefix
 * of the same records, so a leader continues whatever it has. Each step does nothing once the epoch has ended.
 */
export class ReplicaLoad {
  readonly replica: Replica;
  /** It has `restore`. */
  readonly topic: TopicRow;
  readonly entry: IntactEntry;
  /** The history stays in the object store. Otherwise its batches are appended like the tail. */
  readonly isTiered: boolean;
  readonly #leaderEpoch: LeaderEpoch;
  #hasStart: boolean;

  constructor(replica: Replica, topic: TopicRow, stored: PartitionBackup) {
    const entry = intactPartOf(stored, topic.restore!.lost?.filter((one) => one.partition === stored.partition) ?? []);
    this.replica = replica;
    this.topic = topic;
    this.entry = entry;
    this.#leaderEpoch = replica.leaderEpoch;
    this.isTiered =
      topic.tiering?.isEnabled === true && (entry.history?.endOffset ?? 0) > entry.logStart && !hasHoleInHistory(entry);
    this.#hasStart = this.#canContinueLog();
  }

  #canContinueLog(): boolean {
    const { log } = this.replica;
    const { logStart, history } = this.entry;
    if (log.damage.ranges.length > 0 || log.stateGapAt !== null || historyStart(log) > logStart) return false;
    return this.isTiered ? log.remote !== null && log.logEnd >= history!.endOffset : log.logEnd > logStart;
  }

  get isWanted(): boolean {
    return this.replica.mustLoad && this.replica.leaderEpoch === this.#leaderEpoch;
  }

  /** The log is a prefix of the entry's records. Otherwise the first step replaces it. */
  get hasStart(): boolean {
    return this.#hasStart;
  }

  /** The first offset that the log lacks. */
  get next(): Offset {
    return this.#hasStart ? this.replica.log.logEnd : this.entry.logStart;
  }

  get hasAllRecords(): boolean {
    return this.next >= this.entry.endOffset;
  }

  /** The entry without the parts of the tail that the log has. */
  get remainder(): PartitionBackup {
    const { entry, next } = this;
    const runs = entry.tail.filter(({ to }) => to > next);
    // The log start, unlike a log end, may be inside a batch.
    const tail = this.#hasStart ? runs.map((run) => ({ ...run, from: higherOffset(run.from, next) })) : runs;
    return { ...entry, tail };
  }

  /** Rejects with LoadError. */
  async restartAt(point: RestartPoint): Promise<void> {
    const { replica } = this;
    if (point.logStart > this.entry.logStart || !isValidPoint(point)) throw this.errorOf("its history is incomplete");
    await this.#step(async () => {
      await restartAtPoint(replica, point);
      replica.start.advance(replica.log.logStart);
      await replica.start.whenSaved();
      this.#hasStart = true;
    });
  }

  /** Appends whole batches; the log may keep their memory. Rejects with LoadError. */
  async append(batches: Uint8Array): Promise<void> {
    await this.skipHole();
    await this.#append(this.#hasStart ? withDoubtfulAborted(this.replica.log, this.entry.holes, batches) : batches);
  }

  /** Covers the lost offsets at the log end, if there are any. Rejects with LoadError. */
  async skipHole(): Promise<void> {
    // A disk error ends a step without an append.
    for (let end = -1; this.#hasStart && this.isWanted && this.next > end; ) {
      end = this.next;
      const placeholder = nextPlaceholder(this.replica.log, this.entry.holes);
      if (placeholder !== null) await this.#append(placeholder);
    }
  }

  async #append(batches: Uint8Array): Promise<void> {
    const { log, producerLimit } = this.replica;
    let fault: string | null = null;
    await this.#step(async () => {
      if (!this.#hasStart) await this.#resetTo(lowerOffset(baseOffsetOf(batches, 0), this.entry.logStart));
      log.forgetEmptyEpochs();
      const producers = log.producers.size;
      const result = log.appendAsFollower(batches);
      producerLimit.count(log.producers.size - producers);
      if (result.kind !== "appended") fault = result.kind === "gap" ? "records are missing" : result.reason;
    });
    if (fault !== null) throw this.errorOf(fault);
  }

  errorOf(fault: string): LoadError {
    const { topic, partition } = this.replica;
    const cause = `cannot restore ${topic}-${partition} at offset ${this.next}: ${fault}`;
    return new LoadError(`${cause}; choose another restore point`);
  }

  /** Appends the result of `closingBatches` in the leader's own epoch, syncs the log, and lets the replica lead. */
  async finish(closingBatches: () => Promise<readonly Uint8Array[]>, nowMs: number): Promise<boolean> {
    const { replica } = this;
    const { log, producerLimit } = replica;
    const leaderEpoch = this.#leaderEpoch;
    let isFinished = false;
    await this.#step(async () => {
      if (!this.#hasStart) await this.#resetTo(this.entry.endOffset);
      const batches = await closingBatches();
      const producers = log.producers.size;
      log.forgetEmptyEpochs();
      for (const batch of batches) log.appendAsLeader(batch, { leaderEpoch, nowMs });
      producerLimit.count(log.producers.size - producers);
      await log.flush();
      isFinished = this.isWanted;
      replica.finishLoad(leaderEpoch);
    });
    return isFinished;
  }

  async #resetTo(offset: Offset): Promise<void> {
    const { log, start } = this.replica;
    if (log.logEnd !== offset || historyStart(log) !== offset || log.remote !== null) {
      await start.resetLog(offset);
      await this.replica.lowerHighWatermark();
    }
    this.#hasStart = true;
  }

  /** A disk error takes the replica offline. */
  #step(work: () => Promise<void>): Promise<void> {
    return this.replica.maintain(async () => {
      if (this.isWanted) await work();
    });
  }
}
