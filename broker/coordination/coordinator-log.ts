import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, type Offset, plusRecords } from "#base/ids.ts";
import type { HeldTerm, HostedReplica } from "../replication/hosted-replica.ts";
import type { AppendResult, VerificationGuard } from "../replication/replica-answers.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { COMMIT_MS_MAX, termIn, whenCommitted } from "./coordinator-replica.ts";
import type { MarkerOptions } from "../replication/producers/marker-stamps-state.ts";

/** Concurrent writes share a batch up to this size. */
const BATCH_BYTES_MAX = 512 * 1024;
/** One write is one batch of any size. Above 128 MiB, followers reject it and recovery treats it as damage. */
const WRITE_BYTES_MAX = 120 * 1024 * 1024;
/** The maximum overhead of a record in a batch, in addition to its key and value. */
const RECORD_OVERHEAD_BYTES = 24;
/** Size of a transaction marker batch. */
const MARKER_BYTES = 78;

/** Key and value of one record. */
export interface StoredRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

/** Callbacks on the progress of a coordinator's records, in addition to the response for its client. */
export interface Progress {
  /** The records are appended from offset `place` on, but not committed: the next coordinator may not have them. */
  readonly onAppended?: (place: Offset) => void;
  /**
   * The records are committed, so the next coordinator will have them. Called in log order, even after `done` has
   * received an error.
   */
  readonly onCommitted?: () => void;
}

/** A producer's session, and the guard that permits its first batch in a transaction. */
export interface ProducerSession {
  readonly id: number;
  readonly epoch: number;
  readonly guard: VerificationGuard | null;
}

interface Write {
  readonly records: readonly StoredRecord[];
  readonly bytes: number;
  readonly done: (errorCode: number) => void;
  readonly progress: Progress;
}

/** The outcome of one append. */
interface Outcome extends Progress {
  readonly done: (errorCode: number) => void;
  /** Called instead of `done` if the transaction must be verified first; see `appendInTransaction`. */
  readonly onUnverified?: (guard: VerificationGuard) => void;
}

interface OpenAppend {
  readonly lastOffset: Offset;
  readonly onCommitted: () => void;
}

/** Writes a coordinator's records. Concurrent writes share one batch. */
export class CoordinatorLog {
  readonly #replica: HostedReplica;
  readonly #clock: Clock;
  /** Records are appended only in this term: the coordinator of a later term has loaded the log without them. */
  readonly #term: HeldTerm | null;
  /** Bytes of all keys and values that were appended. */
  appendedBytes = 0;
  #waiting: Write[] = [];
  #isDue = false;
  /** Appends that are not known to be committed yet, in log order. */
  #open: OpenAppend[] = [];
  #isWatching = false;

  constructor(replica: HostedReplica, clock: Clock, epoch: LeaderEpoch) {
    this.#replica = replica;
    this.#clock = clock;
    this.#term = termIn(replica, epoch);
  }

  /** Calls `done` with 0 when the records are committed, otherwise with the error code for the coordinator's client. */
  append(records: readonly StoredRecord[], done: (errorCode: number) => void, progress: Progress = {}): void {
    const bytes = bytesOf(records);
    if (bytes + records.length * RECORD_OVERHEAD_BYTES > WRITE_BYTES_MAX) return done(kafkaErrors.UNKNOWN_SERVER_ERROR);
    this.appendedBytes += bytes;
    this.#waiting.push({ records, bytes, done, progress });
    if (this.#isDue) return;
    this.#isDue = true;
    this.#clock.soon(() => {
      this.#isDue = false;
      this.#flush();
    });
  }

  /** Like `append`, but succeeds only after all in-sync replicas have also synced the records. */
  appendSynced(records: readonly StoredRecord[], done: (errorCode: number) => void): void {
    this.append(records, (errorCode) => {
      if (errorCode !== 0) return done(errorCode);
      const last = plusRecords(this.#replica.highWatermark, -1);
      this.#replica.writes.whenSynced(last, { timeoutMs: COMMIT_MS_MAX }, (code) => done(clientError(code)));
    });
  }

  /**
   * Calls `act` when all earlier records are in the log and appends are possible. The records that `act` passes to
   * `append` come next in the log, so they can depend on all earlier records.
   */
  inTurn(act: () => void): void {
    this.#flush();
    this.#replica.writes.whenReleased(() => {
      act();
      this.#flush();
    });
  }

  /**
   * Appends records in a producer's transaction: they take effect when the transaction commits. For the transaction's
   * first records, nothing is appended and `onUnverified` is called instead. The caller must then verify the partition
   * with the transaction coordinator, and append the records with the guard.
   */
  appendInTransaction(producer: ProducerSession, records: readonly StoredRecord[], to: Required<Outcome>): void {
    const { id, epoch, guard } = producer;
    this.#put(
      () => {
        const nowMs = this.#clock.now();
        const batch = buildBatch(
          records.map((record) => ({ ...record, timestamp: nowMs })),
          { producer: { id, epoch, baseSequence: -1 }, isTransactional: true },
        );
        return this.#replica.writes.append(batch, { acks: -1, nowMs, ...(guard === null ? {} : { guard }) });
      },
      {
        ...to,
        onAppended: (place) => {
          this.appendedBytes += bytesOf(records);
          to.onAppended(place);
        },
        done: (errorCode) => to.done(clientError(errorCode)),
      },
    );
  }

  /** Appends the marker that ends a transaction. `done` gets the code for the transaction's coordinator. */
  appendEnd(end: TransactionEnd, options: MarkerOptions, to: Outcome): void {
    this.#put(() => this.#replica.writes.appendEnd(end, { ...options, nowMs: this.#clock.now() }), {
      ...to,
      onAppended: (place) => {
        this.appendedBytes += MARKER_BYTES;
        to.onAppended?.(place);
      },
    });
  }

  /** Calls `done` with 0 when everything that is in the log now is committed, otherwise with an error code. */
  whenAllCommitted(done: (errorCode: number) => void): void {
    const last = plusRecords(this.#replica.log.logEnd, -1);
    whenCommitted(this.#replica, last, (errorCode) => {
      if (errorCode === 0) this.#settle(last);
      done(errorCode);
    });
  }

  #flush(): void {
    let batch: Write[] = [];
    let bytes = 0;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const write of waiting) {
      if (batch.length > 0 && bytes + write.bytes > BATCH_BYTES_MAX) {
        this.#appendBatch(batch);
        [batch, bytes] = [[], 0];
      }
      batch.push(write);
      bytes += write.bytes;
    }
    if (batch.length > 0) this.#appendBatch(batch);
  }

  #appendBatch(writes: readonly Write[]): void {
    const append = (): AppendResult => {
      const nowMs = this.#clock.now();
      const records = writes.flatMap((write) => write.records).map((record) => ({ ...record, timestamp: nowMs }));
      return this.#replica.writes.append(buildBatch(records), { acks: -1, nowMs });
    };
    this.#put(append, {
      onAppended: (place) => {
        let next = place;
        for (const { records, progress } of writes) {
          progress.onAppended?.(next);
          next = plusRecords(next, records.length);
        }
      },
      onCommitted: () => {
        for (const { progress } of writes) progress.onCommitted?.();
      },
      done: (errorCode) => {
        for (const { done } of writes) done(clientError(errorCode));
      },
    });
  }

  #put(append: () => AppendResult, outcome: Outcome): void {
    if (this.#term?.may("write") !== true) return outcome.done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    const result = append();
    if (result.kind === "held") return this.#replica.writes.whenReleased(() => this.#put(append, outcome));
    if (result.kind === "refused") return outcome.done(result.errorCode);
    if (result.kind === "unverified") {
      assert(outcome.onUnverified !== undefined, "only transactional appends are verified");
      return outcome.onUnverified(result.guard);
    }
    const { baseOffset, lastOffset } = result;
    outcome.onAppended?.(baseOffset);
    this.#open.push({ lastOffset, onCommitted: () => outcome.onCommitted?.() });
    whenCommitted(this.#replica, lastOffset, (errorCode) => {
      if (errorCode === 0) this.#settle(lastOffset);
      outcome.done(errorCode);
      if (errorCode !== 0) this.#watch();
    });
  }

  /** Records whose commit timed out may still be committed, and there may be no later append that reveals it. */
  #watch(): void {
    const last = this.#open.at(-1)?.lastOffset;
    if (this.#isWatching || last === undefined) return;
    this.#isWatching = true;
    whenCommitted(this.#replica, last, (errorCode) => {
      this.#isWatching = false;
      if (errorCode === 0) this.#settle(last);
      if (errorCode !== kafkaErrors.NOT_LEADER_OR_FOLLOWER) this.#watch();
    });
  }

  /** Everything up to `lastOffset` is committed. */
  #settle(lastOffset: Offset): void {
    let count = 0;
    while (count < this.#open.length && this.#open[count]!.lastOffset <= lastOffset) count++;
    for (const { onCommitted } of this.#open.splice(0, count)) onCommitted();
  }
}

export const bytesOf = (records: readonly StoredRecord[]): number =>
  records.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);

/** The error code that a client gets when the coordinator could not append. */
function clientError(errorCode: number): number {
  switch (errorCode) {
    case 0:
    // Errors of the producer's session or transaction: only the client can act on them.
    case kafkaErrors.INVALID_PRODUCER_EPOCH:
    case kafkaErrors.INVALID_TXN_STATE:
      return errorCode;
    case kafkaErrors.NOT_LEADER_OR_FOLLOWER:
    case kafkaErrors.KAFKA_STORAGE_ERROR:
      return kafkaErrors.NOT_COORDINATOR;
    default:
      return kafkaErrors.COORDINATOR_NOT_AVAILABLE;
  }
}
