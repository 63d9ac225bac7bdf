import { kafkaErrors } from "#base/error-codes.ts";
import { FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, NO_OFFSET, type Offset } from "#base/ids.ts";
import { type DeletedPrefix, prefixBelow } from "#base/log-prefix.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import type { Leadership } from "./leader/leadership.ts";
import {
  afterFollowerDeletion,
  afterLeaderDeletion,
  lastDeletedAfterTruncation,
  recordBefore,
} from "./last-deleted.ts";
import { historyStart } from "./log-history.ts";
import type { CheckpointedStart, StoredPartition } from "./log-store.ts";
import type { DeletionDone } from "./leader/record-deletion.ts";
import { SavedStart } from "./saved-start.ts";

/** DeleteRecords names the high watermark by this offset. */
const TO_HIGH_WATERMARK = -1 as Offset;
/** How long a leader asks its in-sync followers to apply a log start that has just been confirmed. */
const CONFIRMED_TIMEOUT_MS = 30_000;

/** The replica that a log start belongs to. */
export interface StartedReplica {
  readonly log: PartitionLog;
  readonly highWatermark: Offset;
  readonly leadership: Leadership | null;
  /** Writes the checkpoint of this replica. */
  checkpoint(): Promise<void>;
  /** Wakes the fetches that wait for a change. */
  notify(): void;
  onLogFailure(error: unknown): void;
}

/** The lowest log start for which the log has the records, in either tier. */
function lowestStart(log: PartitionLog): Offset {
  const { remote, copyStart } = log;
  if (remote === null || remote.endOffset < copyStart) return copyStart;
  return lowerOffset(historyStart(log), remote.startOffset);
}

/**
 * The log start offset of one replica: what moves it, when it is stored, and how much of it followers are sent.
 *
 * A log start is *confirmed* if retention, DeleteRecords or the leader set it. One that recovery inferred from the
 * first segment, or read from a file without a checksum, hides records on this replica but deletes nothing anywhere.
 */
export class ReplicaStart implements CheckpointedStart {
  /** An inferred log start was compared with those of the other replicas (`StartChecks`). */
  isChecked = false;
  readonly #replica: StartedReplica;
  readonly #saved: SavedStart;
  /** The log start that recovery found. */
  readonly #recovered: Offset;
  #confirmed: Offset;
  #lastDeleted: DeletedPrefix | undefined;

  constructor(replica: StartedReplica, stored: Pick<StoredPartition, "isStartConfirmed" | "lastDeleted">) {
    const { isStartConfirmed = true, lastDeleted } = stored;
    this.#replica = replica;
    this.#saved = new SavedStart(replica.log);
    this.#recovered = replica.log.logStart;
    this.#confirmed = isStartConfirmed ? replica.log.logStart : FIRST_OFFSET;
    this.#lastDeleted = lastDeleted;
  }

  /** See `LogTail.lastDeleted`. It outlasts the record's segment, because it is checkpointed with the log start. */
  get lastDeleted(): DeletedPrefix | undefined {
    return this.#lastDeleted;
  }

  /** The records below this offset are known to be deleted. At most the log start. */
  get confirmed(): Offset {
    return this.#confirmed;
  }

  /** The log start that a leader sends to its followers: confirmed, and stored with a checksum. */
  get propagated(): Offset {
    return lowerOffset(this.#confirmed, this.#saved.stored);
  }

  get toStore(): Offset {
    return this.#replica.log.keptStart;
  }

  get isConfirmed(): boolean {
    return this.#confirmed >= this.toStore;
  }

  #isDoubtful(): boolean {
    const { logStart } = this.#replica.log;
    return logStart === this.#recovered && this.#confirmed < logStart;
  }

  /** Recovery may have taken the log start from a segment's name, after the segments before it were lost. */
  get isInferred(): boolean {
    const { log } = this.#replica;
    return this.#isDoubtful() && log.remote === null && log.segments.some((one) => one.baseOffset === log.logStart);
  }

  /** Whether a restart would find the log start that is in effect. */
  get isSaved(): boolean {
    return this.#saved.isSaved;
  }

  /** Calls `done` once a restart would find the log start that is in effect. */
  save(done: () => void): void {
    const replica = this.#replica;
    this.#saved.save(done, {
      checkpoint: () => replica.checkpoint(),
      onFailure: (error) => replica.onLogFailure(error),
    });
  }

  /** Like `save`, but also resolves if that fails, which takes the replica offline. */
  whenSaved(): Promise<void> {
    const replica = this.#replica;
    return new Promise((resolve) => {
      const onFailure = (error: unknown): void => resolve(replica.onLogFailure(error));
      this.#saved.save(resolve, { checkpoint: () => replica.checkpoint(), onFailure });
    });
  }

  /** For a caller that checkpoints many replicas at once: see {@link SavedStart.beginSave}. */
  beginSave(): () => void {
    return this.#saved.beginSave();
  }

  /** Deletes the records below `offset` as the leader, or because a leader has. Returns whether the log start moved. */
  advance(offset: Offset): boolean {
    const { log } = this.#replica;
    const isNew = this.#isNewDeletion(offset);
    this.#lastDeleted = isNew ? recordBefore(log, offset) : afterLeaderDeletion(this.#lastDeleted, offset);
    return this.#moveTo(offset);
  }

  /** Deletes the records below `offset` by this replica's own retention, whether it leads or not. */
  expire(offset: Offset): void {
    const { log, leadership } = this.#replica;
    if (leadership !== null) return void this.advance(offset);
    if (this.#isNewDeletion(offset)) this.#lastDeleted = afterFollowerDeletion(log, this.#lastDeleted, offset);
    this.#moveTo(offset);
  }

  /** Retention has already moved the log start, so the log start does not show every new deletion. */
  #isNewDeletion(offset: Offset): boolean {
    return offset > this.#confirmed && offset !== this.#lastDeleted?.endOffset;
  }

  #moveTo(offset: Offset): boolean {
    const { log } = this.#replica;
    const isHigher = offset > log.logStart;
    if (isHigher) log.advanceLogStart(offset);
    this.#confirmed = higherOffset(this.#confirmed, lowerOffset(offset, log.logStart));
    return isHigher;
  }

  /** A leader's log start applies to all replicas, including what it has deleted as a follower. */
  onLead(): void {
    this.#lastDeleted = afterLeaderDeletion(this.#lastDeleted, this.#confirmed);
  }

  /** Applies the leader's log start. Returns whether the log start moved. */
  follow(offset: Offset): boolean {
    const { log } = this.#replica;
    // A leader also sends 0 while its own log start is not confirmed.
    const isCorrection = offset > FIRST_OFFSET && offset >= this.#confirmed && offset < log.logStart;
    if (!this.#isDoubtful() || !isCorrection || log.logStart === lowestStart(log)) return this.advance(offset);
    this.correct(offset);
    return true;
  }

  /** Lowers an unconfirmed log start to that of another replica. */
  correct(offset: Offset): void {
    this.#replica.log.correctLogStart(offset);
    this.#saved.cut();
    this.#confirmed = offset;
    this.#lastDeleted = prefixBelow(this.#lastDeleted, offset);
  }

  /** See Replica.deleteRecords. */
  deleteRecords(before: Offset, options: { timeoutMs: number }, done: DeletionDone): void {
    const replica = this.#replica;
    const { leadership, highWatermark } = replica;
    const offset = before === TO_HIGH_WATERMARK ? highWatermark : before;
    if (leadership === null) return done(kafkaErrors.NOT_LEADER_OR_FOLLOWER, NO_OFFSET);
    if (offset < 0 || offset > highWatermark) return done(kafkaErrors.OFFSET_OUT_OF_RANGE, NO_OFFSET);
    if (this.advance(offset)) replica.notify();
    this.save(() => {
      if (replica.leadership === leadership) leadership.deleteBefore(offset, options, done);
      else done(kafkaErrors.NOT_LEADER_OR_FOLLOWER, NO_OFFSET);
    });
  }

  /**
   * A second source has the log start `offset`: a follower, or this replica itself if the partition has no other.
   * An offset at or below the first local segment confirms nothing: a follower may have copied it from this log.
   */
  corroborate(offset: Offset): void {
    const { log } = this.#replica;
    const agreed = lowerOffset(offset, log.logStart);
    if (agreed <= this.#confirmed || agreed <= log.copyStart) return;
    this.confirm(agreed);
  }

  /** On the leader: deletes the records below `offset` on all replicas, without a client that waits. */
  confirm(offset: Offset): void {
    this.deleteRecords(offset, { timeoutMs: CONFIRMED_TIMEOUT_MS }, () => undefined);
  }

  /**
   * Empties the log; its next record gets `offset`. See PartitionLog.resetTo for what a crash leaves.
   * @param deletedEpoch  of the leader's deleted records below `offset`.
   */
  async resetLog(offset: Offset, deletedEpoch?: LeaderEpoch): Promise<void> {
    const { log } = this.#replica;
    const isHigher = offset > historyStart(log);
    this.#lastDeleted = undefined;
    await log.resetTo(offset);
    if (deletedEpoch !== undefined) this.#lastDeleted = { epoch: deletedEpoch, endOffset: offset };
    // Until the log start is stored, only the leader epochs show recovery that no first segment is missing. The log
    // start is not stored earlier, because a restart would treat the old records below it as committed.
    if (isHigher) await this.#replica.checkpoint();
  }

  /** The log was truncated, perhaps below its start. */
  onTruncation(): void {
    const { log } = this.#replica;
    this.#saved.cut();
    this.#confirmed = lowerOffset(this.#confirmed, log.logStart);
    this.#lastDeleted = lastDeletedAfterTruncation(log, this.#lastDeleted);
  }
}
