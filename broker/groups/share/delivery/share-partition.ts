import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { stringBytes } from "../../../client-state/state-kinds.ts";
import type { Deadline, Deadlines } from "../../../replication/deadlines.ts";
import type { HeldTerm, HostedReplica } from "../../../replication/hosted-replica.ts";
import type { ReplicaListener } from "../../../replication/replica.ts";
import type { ReadResult } from "../../../replication/replica-answers.ts";
import type { ArchiveLog } from "./archive-log.ts";
import type { DeadLetterQueue, DeadLetterSource } from "./dead-letter-queue.ts";
import { batchesOf, ReadBatches } from "./read-batches.ts";
import type { Lock, RecordRun } from "./record-runs-state.ts";
import { findBeginning } from "./share-beginning.ts";
import type { ShareCounts } from "./share-counts.ts";
import {
  type Acknowledgement,
  type AcquiredRecords,
  acknowledgeTypes,
  type SharePartitionState,
} from "./share-partition-state.ts";
import type { ShareSettings } from "./share-settings.ts";
import type { ShareKey, ShareStateStore, StateBatch } from "./share-state-store.ts";
import { isVoid, StateWriter } from "./state-writer.ts";
import { reachesLimit } from "./stored-runs-state.ts";

export interface SharePorts {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly logger: Logger;
  readonly store: ShareStateStore;
  readonly counts: ShareCounts;
  readonly archiveLog: ArchiveLog;
  readonly deadLetters: Pick<DeadLetterQueue, "add">;
  /** Where the memory of share partitions is counted. */
  readonly memory: { count(bytes: number): void; admitsRuns(): boolean };
  /** As they are now. */
  settings(group: string): ShareSettings;
}

/** A member that has found no records in a share partition. */
export interface ShareWaiter {
  /**
   * There may be records, or the partition is over. The member has to ask to wait again. False when it does not look at
   * once: then another one is told.
   */
  onShareChange(partition: SharePartition): boolean;
}

/** What was read of the log for one fetch, before it is known which of it the member gets. */
export interface ShareRead {
  readonly from: Offset;
  readonly result: ReadResult;
  readonly skipsLastAttempts: boolean;
}

export interface ShareDelivery {
  /** KAFKA_STORAGE_ERROR when the disk does not give back what was written. */
  readonly errorCode: number;
  readonly records: readonly Uint8Array[];
  readonly acquired: readonly AcquiredRecords[];
  /** The delivery is one record, on its last attempt. */
  readonly isLastAttempt: boolean;
}

export interface DeliveryRequest {
  readonly memberId: string;
  readonly recordsMax: number;
  /** Not one record more; otherwise the last batch is given whole. */
  readonly isStrict: boolean;
  readonly stretchRecords: number;
}

/** While the group's state cannot be read, it is asked for again after this pause. */
const RETRY_MS = 200;
/** A start that has moved without an acknowledgement is stored after so long. */
const START_MS = 1000;
/** The window may be so many times as long as there may be locks: one slow member does not stop the others. */
const WINDOW_PER_LOCK = 8;
/** At the memory limit, a partition with more runs than this delivers no new records until some have merged. */
const RUNS_ALWAYS_ADMITTED = 16;
const RUN_BYTES = 120;

/** An estimate of the memory of a share partition, besides its runs of records. */
export const sharePartitionBytes = (group: string): number => 1500 + stringBytes(group);

const NOTHING: ShareDelivery = { errorCode: 0, records: [], acquired: [], isLastAttempt: false };

/**
 * One partition as one share group reads it, at the partition's leader and for as long as that leads. The state is read
 * from the store first. What members acknowledge is answered once it is stored.
 */
export class SharePartition implements ReplicaListener, DeadLetterSource {
  readonly key: ShareKey;
  readonly #term: HeldTerm;
  /** Number of sessions that read it. */
  #readers = 0;
  readonly #ports: SharePorts;
  readonly #replica: HostedReplica;
  readonly #onOver: (partition: SharePartition) => void;
  readonly #waiters = new Set<ShareWaiter>();
  #state: SharePartitionState | null = null;
  #writer: StateWriter | null = null;
  /** Of the group's state, when it was read. */
  #stateEpoch = 0;
  /** What is counted for it. */
  #memoryBytes = 0;
  #isLoading = false;
  #isChecking = false;
  #isOver = false;
  /** A fetch waits for the disk. Others would read the same. */
  #isReadingDisk = false;
  /** The records at this offset are being downloaded from the object store. Members wait until the replica changes. */
  #pendingOffset: Offset | null = null;
  #replicaChanges = 0;
  /** The member that pauses its other records for this partition's last attempts. */
  #reservation: (Lock & { readonly durationMs: number }) | null = null;
  /** The latest delivery was a last attempt. */
  #followsLastAttempt = false;
  #lockDeadline: Deadline | null = null;
  #startDeadline: Deadline | null = null;
  #retry: Deadline | null = null;

  constructor(
    ports: SharePorts,
    of: { key: ShareKey; replica: HostedReplica; onOver: (partition: SharePartition) => void },
  ) {
    assert(of.replica.term !== null, "only a leader opens a share partition");
    this.#ports = ports;
    this.key = of.key;
    this.#replica = of.replica;
    this.#term = of.replica.term;
    this.#onOver = of.onOver;
    this.#measure();
    of.replica.listen(this);
    this.#load();
  }

  /** This broker is no longer the leader, or the group's start offset changed: look up the share partition again. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Number of records that members have. */
  get lockCount(): number {
    return this.#state?.acquiredCount ?? 0;
  }

  get replica(): HostedReplica {
    return this.#replica;
  }

  get awaitingLetters(): readonly RecordRun[] {
    return this.#isOver ? [] : (this.#state?.awaitingLetters ?? []);
  }

  archive(ranges: readonly Pick<RecordRun, "first" | "last">[]): void {
    const state = this.#state;
    if (state === null || this.#isOver) return;
    this.#writer?.write(
      ranges.flatMap(({ first, last }) => state.archive(first, last)),
      () => {},
    );
  }

  onReplicaChange(): void {
    const { log } = this.#replica;
    this.#pendingOffset = null;
    this.#replicaChanges++;
    if (!this.#term.may("read")) return this.end();
    if (this.#state === null) return this.#load();
    if (log.logStart > this.#state.start) this.#state.moveStart(log.logStart);
    this.#storeStartLater();
    this.#offer();
  }

  #load(): void {
    const isUnderWay = this.#isLoading || this.#retry !== null;
    if (isUnderWay || this.#state !== null || this.#isOver || !this.#term.isReady) return;
    this.#isLoading = true;
    void this.#openOrRetry();
  }

  async #openOrRetry(): Promise<void> {
    let errorCode: number = kafkaErrors.UNKNOWN_SERVER_ERROR;
    try {
      errorCode = await this.#open();
    } catch (error) {
      // Warnings are rate limited, and the object store may be unavailable for many retries.
      const level = isObjectStoreError(error) ? "warn" : "error";
      this.#ports.logger[level]("cannot initialize a share partition", { ...this.key, error: String(error) });
    }
    this.#isLoading = false;
    if (errorCode === 0 || this.#isOver) return;
    this.#retry = this.#ports.deadlines.after(RETRY_MS, () => {
      this.#retry = null;
      this.#load();
    });
  }

  async #open(): Promise<number> {
    if (this.#replica.mustAwaitStart()) return kafkaErrors.OFFSET_NOT_AVAILABLE;
    const { store, clock } = this.#ports;
    const { key } = this;
    const leaderEpoch = this.#term.epoch;
    const read = await store.read(key, leaderEpoch);
    if (this.#isOver) return 0;
    // A later leader has read it, or the group has none yet. Should that last, this is asked again after a pause.
    if (read.errorCode !== 0) return read.errorCode;
    const { stateEpoch, ...stored } = read.state ?? { stateEpoch: 0, startOffset: -1, batches: [] };
    const epochs = { leaderEpoch, stateEpoch, stateVersion: read.state?.stateVersion };
    const reset = this.#settings.shareAutoOffsetReset;
    const { state, toStore } = await findBeginning(this.#replica, stored, { reset, nowMs: clock.now() });
    if (this.#isOver) return 0;
    if (toStore !== null) {
      const errorCode = await store.write(key, { ...epochs, ...toStore });
      if (errorCode !== 0 || this.#isOver) return errorCode;
    }
    this.#state = state;
    state.hasDeadLetterTopic = () => this.#settings.shareDeadLetterTopic !== "";
    this.#measure();
    this.#stateEpoch = stateEpoch;
    this.#writer = new StateWriter(this.#ports, {
      key,
      state,
      epochs,
      deliveriesMax: () => this.#settings.shareDeliveryCountLimit,
      onVoid: () => this.end(),
      onSettled: () => this.#settled(),
    });
    state.moveStart(this.#replica.log.logStart);
    if (state.hasArchiving) this.#ports.deadLetters.add(this);
    this.#storeStartLater();
    this.#offer();
    return 0;
  }

  /** One more session reads it, until `leave`. */
  join(): void {
    this.#readers++;
    this.checkState();
  }

  checkState(): void {
    if (this.#state !== null && !this.#isChecking) void this.#check();
  }

  /** Nothing is kept in memory for a group without readers: an administrator may have it begin elsewhere. */
  leave(): void {
    this.#readers--;
    this.#endUnused();
  }

  /** Locks of members that may come back last, and what they say is written to the end. */
  #endUnused(): void {
    if (this.#isOver || this.#readers > 0 || this.lockCount > 0 || this.#state?.hasArchiving === true) return;
    // Otherwise a group whose sessions are shorter than START_MS would keep its lag.
    this.#writer?.writeStart();
    this.end();
  }

  /** A session may outlive its member's place in the group. Then an administrator could move the group's start. */
  async #check(): Promise<void> {
    this.#isChecking = true;
    try {
      const { errorCode, state } = await this.#ports.store.read(this.key, this.#term.epoch);
      const isOther = errorCode === 0 && (state?.stateEpoch !== this.#stateEpoch || state.startOffset < 0);
      if (isOther || isVoid(errorCode)) this.end();
    } catch (error) {
      this.#ports.logger.error("cannot read share group state", { ...this.key, error: String(error) });
    }
    this.#isChecking = false;
  }

  get #settings(): ShareSettings {
    return this.#ports.settings(this.key.group);
  }

  get #readsCommitted(): boolean {
    return this.#settings.shareIsolationLevel === "read_committed";
  }

  /**
   * Whether a last attempt is next. Last attempts alternate with the other records, which would otherwise wait one poll
   * for each of them.
   */
  get offersLastAttempt(): boolean {
    if (this.#followsLastAttempt && this.offersOtherRecords) return false;
    const next = this.#nextOffset();
    return next !== null && next !== this.#state?.nextOffsetBesideLastAttempts(this.#settings.shareDeliveryCountLimit);
  }

  /** Whether a record is deliverable that is not on its last attempt. */
  get offersOtherRecords(): boolean {
    return this.#nextOffset(true) !== null;
  }

  isHeldBy(memberId: string): boolean {
    return !this.#isOver && this.#state?.isHeldBy(memberId) === true;
  }

  /**
   * One member at a time slows down for the last attempts, so that the others keep their rate. Returns false if another
   * member has the reservation. It expires unless a last attempt is delivered, because its member may stop fetching or
   * renew a lock without end. Each successor gets twice as long, so that members with long jobs also finish them.
   */
  reserveLastAttempts(memberId: string): boolean {
    const [reservation, nowMs] = [this.#reservation, this.#ports.clock.monotonic()];
    if (reservation?.memberId === memberId) return true;
    if (reservation !== null && reservation.dueMs > nowMs) return false;
    const durationMs = reservation === null ? this.#settings.shareRecordLockDurationMs : 2 * reservation.durationMs;
    this.#reservation = { memberId, dueMs: nowMs + durationMs, durationMs };
    return true;
  }

  /** Where to read for the next member; null while there is nothing that it could get. */
  #nextOffset(skipsLastAttempts = false): Offset | null {
    const state = this.#state;
    if (state === null || this.#isReadingDisk || this.#isOver) return null;
    const { sharePartitionMaxRecordLocks: locksMax, shareDeliveryCountLimit } = this.#settings;
    const first = state.nextOffset;
    // Only one download is tracked, so a second one would make a fetch alternate between the two without end.
    if (first === this.#pendingOffset) return null;
    const next = skipsLastAttempts ? state.nextOffsetBesideLastAttempts(shareDeliveryCountLimit) : first;
    const { highWatermark, lastStableOffset } = this.#replica;
    if (state.acquiredCount >= locksMax || next >= highWatermark || next === this.#pendingOffset) return null;
    if (this.#readsCommitted && next >= lastStableOffset) return null;
    if (next !== state.end) return next;
    if (next - state.start >= locksMax * WINDOW_PER_LOCK) return null;
    return state.runs.length <= RUNS_ALWAYS_ADMITTED || this.#ports.memory.admitsRuns() ? next : null;
  }

  #measure(): void {
    const runs = this.#state?.runs.length ?? 0;
    const bytes = this.#isOver ? 0 : sharePartitionBytes(this.key.group) + runs * RUN_BYTES;
    this.#ports.memory.count(bytes - this.#memoryBytes);
    this.#memoryBytes = bytes;
  }

  /**
   * Reads what the next member may get, maybe later, when it has to come from disk. Null when there is nothing now:
   * `wait` tells of a change.
   */
  read(maxBytes: number, skipsLastAttempts = false): ShareRead | Promise<ShareRead> | null {
    const from = this.#nextOffset(skipsLastAttempts);
    if (from === null) return null;
    const upTo = this.#readsCommitted ? "stable" : "highWatermark";
    const result = this.#replica.read(from, { maxBytes, upTo });
    const changes = this.#replicaChanges;
    const noted = (read: ReadResult): ShareRead => {
      if (isPending(read) && changes === this.#replicaChanges) this.#pendingOffset = from;
      return { from, result: read, skipsLastAttempts };
    };
    if (!isPromise(result)) return noted(result);
    this.#isReadingDisk = true;
    return result.then(noted).finally(() => {
      this.#isReadingDisk = false;
    });
  }

  /** Gives the member what is still available of `read`. When that is nothing, there may be something to read again. */
  deliver({ from, result, skipsLastAttempts }: ShareRead, request: DeliveryRequest): ShareDelivery {
    const state = this.#state;
    if (state === null || this.#isOver || isPending(result)) return NOTHING;
    if (result.kind === "refused") {
      state.moveStart(result.logStart);
      const isGone = result.errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE && from < result.logStart;
      return isGone ? NOTHING : { ...NOTHING, errorCode: result.errorCode };
    }
    const { sharePartitionMaxRecordLocks: locksMax, shareRecordLockDurationMs: lockMs } = this.#settings;
    const { shareDeliveryCountLimit: deliveriesMax } = this.#settings;
    const dueMs = this.#ports.clock.monotonic() + lockMs;
    const acquired = state.acquire({ memberId: request.memberId, dueMs }, new ReadBatches(from, result), {
      recordsMax: Math.min(request.recordsMax, locksMax - state.acquiredCount),
      isStrict: request.isStrict,
      stretchRecords: request.stretchRecords,
      deliveriesMax,
      windowMax: locksMax * WINDOW_PER_LOCK,
      skipsLastAttempts,
    });
    this.#measure();
    this.#offer();
    this.#storeStartLater();
    if (acquired.length === 0) return NOTHING;
    this.#watchLocks(lockMs);
    this.#ports.counts.noteDelivery(acquired);
    const isLastAttempt = acquired[0]!.deliveryCount >= deliveriesMax;
    this.#followsLastAttempt = isLastAttempt;
    if (isLastAttempt) this.#reservation = { memberId: request.memberId, dueMs, durationMs: lockMs };
    return { errorCode: 0, records: batchesOf(acquired, result.chunks), acquired, isLastAttempt };
  }

  /**
   * Calls `done` with 0 once what the member says is stored, or with an error when nothing of it counts: those of
   * `SharePartitionState.acknowledge`, NOT_LEADER_OR_FOLLOWER, or what the store has answered.
   */
  acknowledge(memberId: string, those: readonly Acknowledgement[], done: (errorCode: number) => void): void {
    if (this.#isOver) return done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    // A leader that still reads the group's state has handed nothing out.
    if (this.#state === null || this.#writer === null) return done(kafkaErrors.INVALID_RECORD_STATE);
    const settings = this.#settings;
    const renews = those.some(({ acknowledgeTypes: types }) => types.includes(acknowledgeTypes.renew));
    if (renews && !settings.shareRenewAcknowledgeEnable) return done(kafkaErrors.INVALID_RECORD_STATE);
    const lock = { memberId, dueMs: this.#ports.clock.monotonic() + settings.shareRecordLockDurationMs };
    const { shareDeliveryCountLimit: deliveriesMax } = settings;
    const { errorCode, changes } = this.#state.acknowledge(those, { renewed: lock, deliveriesMax });
    if (errorCode === 0) this.#write(changes, done);
    else done(errorCode);
  }

  /** The member has gone: others may have its records. */
  release(memberId: string, done: (errorCode: number) => void): void {
    if (this.#reservation?.memberId === memberId) this.#reservation = null;
    // The next leader knows nothing of locks.
    if (this.#isOver || this.#state === null) return done(0);
    this.#write(this.#state.release(memberId, this.#settings.shareDeliveryCountLimit), done);
  }

  #write(changes: readonly StateBatch[], done: (errorCode: number) => void): void {
    const deliveriesMax = this.#settings.shareDeliveryCountLimit;
    for (const change of changes) {
      if (!reachesLimit(change, deliveriesMax)) continue;
      // Reported before the write, because a write that fails may still have been stored.
      this.#ports.counts.noteGivenUp(change);
      this.#ports.archiveLog.add(this.key, change);
    }
    this.#writer?.write(changes, done);
  }

  #settled(): void {
    this.#measure();
    if (this.#state?.hasArchiving === true) this.#ports.deadLetters.add(this);
    // A lock stands again whose acknowledgement could not be stored.
    if (this.#lockDeadline === null && this.lockCount > 0) this.#watchNextLock();
    this.#storeStartLater();
    this.#endUnused();
    this.#offer();
  }

  /** What has ended without an acknowledgement counts as the group's lag until it is stored. Nobody waits for that. */
  #storeStartLater(): void {
    if (this.#writer?.isBehind !== true || this.#isOver) return;
    this.#startDeadline ??= this.#ports.deadlines.after(START_MS, () => {
      this.#startDeadline = null;
      this.#writer?.writeStart();
    });
  }

  #watchNextLock(): void {
    const dueMs = this.#state?.nextDueMs ?? null;
    if (dueMs !== null && !this.#isOver) this.#watchLocks(Math.max(0, dueMs - this.#ports.clock.monotonic()));
  }

  /** One timer for all locks. */
  #watchLocks(delayMs: number): void {
    this.#lockDeadline ??= this.#ports.deadlines.after(delayMs, () => this.#timeOut());
  }

  #timeOut(): void {
    this.#lockDeadline = null;
    if (this.#state === null) return;
    const nowMs = this.#ports.clock.monotonic();
    this.#write(this.#state.timeOut(nowMs, this.#settings.shareDeliveryCountLimit), () => {});
    this.#watchNextLock();
  }

  wait(waiter: ShareWaiter): void {
    if (this.#isOver) waiter.onShareChange(this);
    else this.#waiters.add(waiter);
  }

  stopWaiting(waiter: ShareWaiter): void {
    this.#waiters.delete(waiter);
  }

  /** A member that was told of records does not look for them after all: another one is told. */
  passOn(): void {
    this.#offer();
  }

  /** Tells one member of records: if that one leaves some, the next is told. */
  #offer(): void {
    if (this.#waiters.size === 0 || (!this.#isOver && this.#nextOffset() === null)) return;
    for (const waiter of this.#waiters) {
      this.#waiters.delete(waiter);
      const looks = waiter.onShareChange(this);
      if (looks && !this.#isOver) return;
    }
  }

  /** Gives up: members get NOT_LEADER_OR_FOLLOWER, and their locks are void. */
  end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#measure();
    this.#replica.unlisten(this);
    this.#lockDeadline?.cancel();
    this.#startDeadline?.cancel();
    this.#retry?.cancel();
    this.#onOver(this);
    this.#offer();
  }
}

const isPending = (result: ReadResult): boolean => result.kind === "records" && result.isPending === true;

const isPromise = (result: ReadResult | Promise<ReadResult>): result is Promise<ReadResult> => "then" in result;
