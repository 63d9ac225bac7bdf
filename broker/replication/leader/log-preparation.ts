import { assert } from "#base/assert.ts";
import { FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import { endMarker, type TransactionEnd } from "#protocol/records/end-marker.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { RestartPoint } from "../../storage/remote/remote-state.ts";
import { keptFrom } from "../discard-rule.ts";
import type { FollowedPartition } from "../follower/following.ts";
import type { RecordKeeper } from "../follower/record-keeper.ts";
import { agreedEnd, historyStart } from "../log-history.ts";
import { closingMarkers } from "../producers/closing-markers.ts";
import { isValidPoint } from "../tiered/remote-states.ts";
import { restartAtPoint, storeRemote } from "../tiered/tiered-replica.ts";

export interface PreparedReplica extends FollowedPartition {
  readonly leaderEpoch: LeaderEpoch;
  readonly isLeading: boolean;
  readonly mustClose: boolean;
  readonly lifecycle: { onLoaded(): void };
  raiseHighWatermark(to: Offset): void;
}

/** The changes that an elected replica makes to its log before it leads. Only `Term.prepare` offers them. */
export class LogPreparation {
  readonly #replica: PreparedReplica;
  readonly #keeper: RecordKeeper;
  /** False once the term may no longer prepare the log. */
  readonly #isWanted: () => boolean;
  readonly #leaderEpoch: LeaderEpoch;

  constructor(replica: PreparedReplica, keeper: RecordKeeper, isWanted: () => boolean) {
    this.#replica = replica;
    this.#keeper = keeper;
    this.#isWanted = isWanted;
    this.#leaderEpoch = replica.leaderEpoch;
  }

  /**
   * Makes the log continue the confirmed manifest that ends at `point.offset`. A log that lacks the manifest's last
   * record is replaced with an empty local log. False if the log does not continue the manifest.
   */
  async adoptRemote(point: RestartPoint): Promise<boolean> {
    const replica = this.#replica;
    const { log, start } = replica;
    const { remote, offset } = point;
    const isFromThePast = remote.epochs.every(({ epoch }) => epoch < this.#leaderEpoch);
    if (!isFromThePast || remote.tieringEpoch !== replica.tiering?.epoch) return false;
    const commonEnd = agreedEnd(log, remote);
    if (commonEnd >= remote.endOffset) {
      // The records in the object store are committed.
      if (replica.highWatermark < commonEnd) replica.raiseHighWatermark(commonEnd);
      start.advance(lowerOffset(point.logStart, commonEnd));
      return await storeRemote(replica, remote);
    }
    // DeleteRecords may be newer than the manifest.
    const logStart = lowerOffset(higherOffset(point.logStart, lowerOffset(start.confirmed, commonEnd)), offset);
    if (offset !== remote.endOffset || !isValidPoint({ ...point, logStart })) return false;
    const isWanted = this.#isWanted;
    const from = keptFrom(replica, replica.row, { commonEnd, deletedEnd: FIRST_OFFSET });
    if (from !== null && !(await this.#keeper.keep(replica, { from, isWanted }))) return false;
    replica.completeness.forget();
    await this.restartAt({ ...point, logStart });
    return true;
  }

  /** Appends the markers that an election has lost, and syncs them. */
  async restoreMarkers(ends: readonly TransactionEnd[], nowMs: number): Promise<true> {
    this.#replica.completeness.onMarkersRestored();
    const markers = ends.map((end) => endMarker(end, nowMs));
    await this.#appendSynced(markers, nowMs);
    return true;
  }

  /** Replaces the log with an empty local log that continues the remote segments, and stores its log start. */
  async restartAt(point: RestartPoint): Promise<void> {
    const { log, start, isLeading } = this.#replica;
    assert(!isLeading, "a leader never restarts its log");
    await restartAtPoint(this.#replica, point);
    start.advance(log.logStart);
    await start.whenSaved();
  }

  /** Empties the log in both tiers; its next record gets `offset`. */
  async resetTo(offset: Offset): Promise<void> {
    const { log, start, isLeading } = this.#replica;
    assert(!isLeading, "a leader never empties its log");
    if (log.logEnd === offset && historyStart(log) === offset && log.remote === null) return;
    await start.resetLog(offset);
    await this.#replica.lowerHighWatermark();
  }

  /** Appends batches of a restore point, which keep their offsets and leader epochs. */
  appendStored(batches: Uint8Array): ReturnType<PartitionLog["appendAsFollower"]> {
    return this.#append((log) => log.appendAsFollower(batches));
  }

  /** Appends the last batches of a load, syncs the log, and lets the replica lead. False if the term has ended. */
  async finishLoad(batches: readonly Uint8Array[], nowMs: number): Promise<boolean> {
    await this.#appendSynced(batches, nowMs);
    if (!this.#isWanted()) return false;
    this.#replica.lifecycle.onLoaded();
    return true;
  }

  #appendSynced(batches: readonly Uint8Array[], nowMs: number): Promise<void> {
    // After a batch of this leader epoch, the log would count as closed.
    const { mustClose, log } = this.#replica;
    const stamp = { leaderEpoch: this.#leaderEpoch, nowMs };
    this.#append(() => {
      for (const batch of batches) log.appendAsLeader(batch, stamp);
      if (mustClose) for (const marker of closingMarkers(log.producers, nowMs)) log.appendAsLeader(marker, stamp);
    });
    return log.flush();
  }

  #append<Result>(append: (log: PartitionLog) => Result): Result {
    const { log, producerLimit, isLeading } = this.#replica;
    assert(!isLeading, "a log is prepared before its replica leads");
    log.forgetEmptyEpochs();
    const producers = log.producers.size;
    const result = append(log);
    producerLimit.count(log.producers.size - producers);
    return result;
  }
}
