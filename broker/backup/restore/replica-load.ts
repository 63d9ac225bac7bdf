import { assert } from "#base/assert.ts";
import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Term } from "../../replication/leader/term.ts";
import { historyStart } from "../../replication/log-history.ts";
import type { Replica } from "../../replication/replica.ts";
import { isValidPoint } from "../../replication/tiered/remote-states.ts";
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
  readonly #term: Term;
  #hasStart: boolean;

  constructor(replica: Replica, topic: TopicRow, stored: PartitionBackup) {
    assert(replica.term !== null, "only an elected replica loads a restore point");
    const entry = intactPartOf(stored, topic.restore!.lost?.filter((one) => one.partition === stored.partition) ?? []);
    this.replica = replica;
    this.topic = topic;
    this.entry = entry;
    this.#term = replica.term;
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
    return this.#term.may("prepare");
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
    if (point.logStart > this.entry.logStart || !isValidPoint(point)) throw this.errorOf("its history is incomplete");
    await this.#term.prepare(async (preparation) => {
      await preparation.restartAt(point);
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
    for (let end = -1; this.#hasStart && this.isWanted && this.next > end;) {
      end = this.next;
      const placeholder = nextPlaceholder(this.replica.log, this.entry.holes);
      if (placeholder !== null) await this.#append(placeholder);
    }
  }

  async #append(batches: Uint8Array): Promise<void> {
    const result = await this.#term.prepare(async (preparation) => {
      if (!this.#hasStart) await preparation.resetTo(lowerOffset(baseOffsetOf(batches, 0), this.entry.logStart));
      this.#hasStart = true;
      return preparation.appendStored(batches);
    });
    if (result?.kind === "gap") throw this.errorOf("records are missing");
    if (result?.kind === "corrupt") throw this.errorOf(result.reason);
  }

  errorOf(fault: string): LoadError {
    const { topic, partition } = this.replica;
    const cause = `cannot restore ${topic}-${partition} at offset ${this.next}: ${fault}`;
    return new LoadError(`${cause}; choose another restore point`);
  }

  /** Appends the result of `closingBatches` in the leader's own epoch, syncs the log, and lets the replica lead. */
  async finish(closingBatches: () => Promise<readonly Uint8Array[]>, nowMs: number): Promise<boolean> {
    const isFinished = await this.#term.prepare(async (preparation) => {
      if (!this.#hasStart) await preparation.resetTo(this.entry.endOffset);
      this.#hasStart = true;
      return await preparation.finishLoad(await closingBatches(), nowMs);
    });
    return isFinished === true;
  }
}
