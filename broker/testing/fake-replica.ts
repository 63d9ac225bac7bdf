import type { BrokerId, LeaderEpoch, Offset, TimestampMs } from "#base/ids.ts";
import type { FoundOffset, HeldTerm, HostedReplica } from "../replication/hosted-replica.ts";
import { CommitWaiters } from "../replication/leader/commit-waiters.ts";
import type { Deadlines } from "../replication/deadlines.ts";
import type { ReplicaRole } from "../replication/replica-state.ts";
import type { ReplicaListener } from "../replication/replica.ts";
import type {
  AppendOptions,
  AppendResult,
  ReadOptions,
  ReadResult,
  VerificationGuard,
} from "../replication/replica-answers.ts";
import type { DeletionDone } from "../replication/leader/record-deletion.ts";
import { ProducerStates } from "../storage/producers/producer-state.ts";
import { endMarker, type TransactionEnd } from "#protocol/records/end-marker.ts";
import {
  isControl,
  isTransactional,
  lastOffsetDeltaOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  stampPosition,
} from "#protocol/records/record-batch.ts";

interface Kept {
  readonly bytes: Uint8Array;
  readonly baseOffset: Offset;
  readonly nextOffset: Offset;
}

class FakeLog {
  readonly producers = new ProducerStates();
  readonly remote = null;
  readonly #replica: FakeReplica;

  constructor(replica: FakeReplica) {
    this.#replica = replica;
  }

  get logStart(): Offset {
    return this.#replica.logStart;
  }

  get localStart(): Offset {
    return this.#replica.logStart;
  }

  get logEnd(): Offset {
    return this.#replica.logEnd;
  }

  get sizeBytes(): number {
    return this.#replica.kept.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  endOffsetFor(epoch: LeaderEpoch): { epoch: LeaderEpoch; endOffset: Offset } {
    const { epochEnds, leaderEpoch, logEnd } = this.#replica;
    return epochEnds.get(epoch) ?? { epoch: leaderEpoch, endOffset: logEnd };
  }

  epochAt(): LeaderEpoch {
    return this.#replica.leaderEpoch;
  }

  async offsetForTimestamp(timestamp: TimestampMs): Promise<FoundOffset | null> {
    return this.#found(this.#replica.kept.find(({ bytes }) => maxTimestampOf(bytes, 0) >= timestamp));
  }

  async offsetOfMaxTimestamp(to: Offset): Promise<FoundOffset | null> {
    const newest = (a: Kept, b: Kept): Kept => (maxTimestampOf(b.bytes, 0) > maxTimestampOf(a.bytes, 0) ? b : a);
    const [first, ...others] = this.#replica.kept.filter(({ baseOffset }) => baseOffset < to);
    return this.#found(first === undefined ? undefined : others.reduce(newest, first));
  }

  #found(kept: Kept | undefined): FoundOffset | null {
    if (kept === undefined) return null;
    const timestampMs = maxTimestampOf(kept.bytes, 0);
    return { offset: kept.baseOffset, timestampMs, leaderEpoch: this.#replica.leaderEpoch };
  }
}

/** A partition in memory whose every answer the test decides: who leads, what is committed, what is held. */
export class FakeReplica implements HostedReplica {
  readonly reads = { version: "", batchBytesAt: () => 0, spansSegments: () => false };
  readonly writes = this;
  readonly tiering = null;
  readonly mirror = null;
  readonly remoteTier = null;
  role: ReplicaRole = "leader";
  leaderEpoch = 0 as LeaderEpoch;
  isReadyAsLeader = true;
  highWatermark = 0 as Offset;
  logStart = 0 as Offset;
  /** Answered to every append instead of appending. */
  refusal = 0;
  /** Answered to the next append instead of appending. */
  duplicate: { baseOffset: Offset; lastOffset: Offset } | null = null;
  /** Reads come as from a disk; null: from memory. */
  disk: { fails: boolean } | null = null;
  isHeld = false;
  /** What becomes of a check whether another broker led before. */
  leaderCheck = 0;
  lossyElectionAgeMs = Number.POSITIVE_INFINITY;
  lossyEpoch = -1 as LeaderEpoch;
  readonly isUnconfirmed = (): boolean => false;
  readonly confirm = (): void => {};
  readonly appendMirrored = (): never => {
    throw new Error("mirrored partitions need a real replica");
  };
  readonly closeMirrored = this.appendMirrored;
  /** The result of every wait for a sync. */
  syncCode = 0;
  /** The result of `checkRetried`. */
  retriedCode = 0;
  syncedEnd = 0;
  mayBeShort = false;
  isUnderMinIsr = false;
  isSuspended = false;
  awaitsStartCheck = false;
  readonly mustAwaitStart = (): boolean => this.awaitsStartCheck;
  /** What leaders know of their followers. */
  followers: { broker: BrokerId; logEnd: Offset }[] = [];
  readonly epochEnds = new Map<number, { epoch: LeaderEpoch; endOffset: Offset }>();
  readonly kept: Kept[] = [];
  readonly #parked: (() => void)[] = [];
  /** For the first batch of a transaction, by producer id. */
  readonly #guards = new Map<number, VerificationGuard>();
  readonly #listeners = new Set<ReplicaListener>();
  readonly #waiters: CommitWaiters;

  constructor(deadlines: Deadlines) {
    this.#waiters = new CommitWaiters(deadlines);
  }

  get term(): HeldTerm | null {
    const epoch = this.leaderEpoch;
    const may = (): boolean => this.role === "leader" && this.leaderEpoch === epoch;
    const isReady = (): boolean => may() && this.isReadyAsLeader;
    if (!may()) return null;
    return {
      epoch,
      may,
      get isReady() {
        return isReady();
      },
    };
  }

  get listenerCount(): number {
    return this.#listeners.size;
  }

  get waiterCount(): number {
    return this.#waiters.size;
  }

  get logEnd(): Offset {
    return this.kept.at(-1)?.nextOffset ?? this.logStart;
  }

  readonly log: HostedReplica["log"] = new FakeLog(this);

  /** Tests of readers that want committed records only have real replicas. */
  get lastStableOffset(): Offset {
    return this.highWatermark;
  }

  errorForEpoch(named: LeaderEpoch): number {
    if (named < 0 || named === this.leaderEpoch) return 0;
    return named < this.leaderEpoch ? 74 : 75;
  }

  append(batch: Uint8Array, options: Partial<AppendOptions> = {}): AppendResult {
    if (this.isHeld) return { kind: "held" };
    if (this.refusal !== 0) return { kind: "refused", errorCode: this.refusal };
    const opens = isTransactional(batch, 0) && !isControl(batch, 0) && !this.#hasOpen(producerIdOf(batch, 0));
    const unverified = opens ? this.#verify(batch, options.guard) : null;
    if (unverified !== null) return unverified;
    const { logStart, duplicate } = this;
    this.duplicate = null;
    if (duplicate !== null) return { kind: "duplicate", ...duplicate, logAppendTimeMs: -1, logStart };
    const baseOffset = this.logEnd;
    stampPosition(batch, 0, { baseOffset, leaderEpoch: this.leaderEpoch });
    const nextOffset = (baseOffset + lastOffsetDeltaOf(batch, 0) + 1) as Offset;
    // As the log does: small batches are copied, because their memory may be the socket's.
    this.kept.push({ bytes: new Uint8Array(batch), baseOffset, nextOffset });
    return { kind: "appended", baseOffset, lastOffset: (nextOffset - 1) as Offset, logAppendTimeMs: -1, logStart };
  }

  appendEnd(end: TransactionEnd, { nowMs }: { nowMs: number }): AppendResult {
    const result = this.append(endMarker(end, nowMs));
    if (result.kind === "appended") this.#guards.delete(end.producerId);
    return result;
  }

  acceptStamp(): boolean {
    return true;
  }

  /** Whether the last batch of a producer belongs to a transaction that has no end. */
  #hasOpen(producerId: number): boolean {
    const last = this.kept.findLast(({ bytes }) => producerIdOf(bytes, 0) === producerId);
    return last !== undefined && !isControl(last.bytes, 0);
  }

  #verify(batch: Uint8Array, guard: VerificationGuard | undefined): AppendResult | null {
    const producerId = producerIdOf(batch, 0);
    const standing = this.#guards.get(producerId);
    if (guard !== undefined && guard !== standing) return { kind: "refused", errorCode: 48 };
    if (guard !== undefined) {
      this.#guards.delete(producerId);
      return null;
    }
    const fresh = standing ?? { producerId, producerEpoch: producerEpochOf(batch, 0) };
    this.#guards.set(producerId, fresh);
    return { kind: "unverified", guard: fresh };
  }

  checkRetried(): Promise<number> {
    return Promise.resolve(this.retriedCode);
  }

  whenReleased(retry: () => void): void {
    if (this.isHeld) this.#parked.push(retry);
    else retry();
  }

  release(): void {
    this.isHeld = false;
    for (const retry of this.#parked.splice(0)) retry();
  }

  whenCommitted(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    if (this.highWatermark > lastOffset) done(0);
    else this.#waiters.add(lastOffset, options, done);
  }

  whenSynced(lastOffset: Offset, _options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    if (this.syncCode === 0) this.syncedEnd = lastOffset + 1;
    done(this.syncCode);
  }

  whenWritten(_lastOffset: Offset, _options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    done(0);
  }

  checkLeader(_options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    done(this.leaderCheck);
  }

  /** Moves the high watermark, to the log's end if nothing else is said. */
  commit(to = this.logEnd): void {
    this.highWatermark = to;
    this.#waiters.passed(to);
    this.notify();
  }

  fail(errorCode: number): void {
    this.#waiters.fail(errorCode);
  }

  notify(): void {
    for (const listener of [...this.#listeners]) listener.onReplicaChange();
  }

  read(from: Offset, options: ReadOptions): ReadResult | Promise<ReadResult> {
    const { disk } = this;
    if (disk === null) return this.#readNow(from, options);
    if (disk.fails) return Promise.reject(new Error("the disk is broken"));
    return Promise.resolve(this.#readNow(from, options));
  }

  followersAt(from: Offset): { broker: BrokerId; logEnd: Offset }[] {
    return this.followers.filter(({ logEnd }) => logEnd >= from);
  }

  #readNow(from: Offset, { maxBytes }: ReadOptions): ReadResult {
    const { highWatermark, lastStableOffset, logStart } = this;
    const ends = { highWatermark, lastStableOffset, logStart };
    if (from < logStart || from > this.logEnd) return { kind: "refused", errorCode: 1, ...ends };
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for (const kept of this.kept) {
      if (kept.nextOffset <= from || kept.baseOffset >= highWatermark) continue;
      if (chunks.length > 0 && bytes + kept.bytes.length > maxBytes) break;
      chunks.push(kept.bytes);
      bytes += kept.bytes.length;
    }
    return { kind: "records", chunks, aborted: [], ...ends };
  }

  /** Answers at once, as if there were no other replica. */
  deleteRecords(before: Offset, _options: { timeoutMs: number }, done: DeletionDone): void {
    const offset = before === -1 ? this.highWatermark : before;
    if (offset > this.highWatermark) return done(1, -1 as Offset);
    this.logStart = Math.max(this.logStart, offset) as Offset;
    while (this.kept.length > 0 && this.kept[0]!.nextOffset <= this.logStart) this.kept.shift();
    done(0, this.logStart);
  }

  listen(listener: ReplicaListener): void {
    this.#listeners.add(listener);
  }

  unlisten(listener: ReplicaListener): void {
    this.#listeners.delete(listener);
  }
}
