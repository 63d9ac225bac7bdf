import type { Clock, Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { bytesOf, type CoordinatorLog, type StoredRecord } from "./coordinator-log.ts";

/** So many bytes are written at once. In between, the broker serves other clients. */
const CHUNK_BYTES = 128 * 1024;
const DELETION_MS_MAX = 30_000;
/** The log is rewritten when it is so many times as large as its current records. */
const GARBAGE_FACTOR = 4;
/** While transactions hold too much of the log, it is looked at again after this time. */
const HELD_LOOK_MS = 1000;
/** The log may grow by at least this much during the deletion delay. A small segment size would leave no delay. */
const HEADROOM_BYTES_MIN = 16 * 1024 * 1024;

/** A record that is written again. */
export interface StandingRecord extends StoredRecord {
  /** Its copy is committed, at `place`. */
  onMoved?(place: Offset): void;
}

export interface RewritePorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** A log smaller than this is never rewritten. */
  readonly bytesMin: () => number;
  /** How long the old records stay readable after their copies are committed. */
  readonly deleteDelayMs: () => number;
  /**
   * The last record of each key, as it is when the iterator gets there. The copy is appended before anything else can
   * be. Records that cannot be copied yet are skipped.
   */
  standing(): Iterable<StandingRecord>;
  /** What transactions that are open keep of the log. Left out for a log without transactions. */
  readonly kept?: KeptRecords;
}

/** Looks through the state of a coordinator whose log has transactions. Infinity stands for no record. */
export interface KeptRecords {
  /** The first record that has to stay where it is until a transaction ends. */
  heldFrom(): number;
  /** The first record that counts, or may come to count. */
  neededFrom(): number;
}

/**
 * Keeps a coordinator's log short (docs/adr/0014). When most of its records are outdated, the coordinator writes the
 * current ones again at the end. When they are committed, and consumers of the log have had time to reach them, it
 * deletes everything before them. A coordinator that dies in between leaves some records twice, which does no harm.
 */
export class LogRewrite {
  readonly #ports: RewritePorts;
  readonly #log: CoordinatorLog;
  readonly #replica: HostedReplica;
  readonly #loadedStart: Offset;
  /** Bytes of all records in the log. */
  #bytes: number;
  /** `appendedBytes` of the log when `#bytes` was counted. */
  #countedTo: number;
  /** Bytes of the current records, as of the last rewrite. */
  #standingBytes = 0;
  #isRunning = false;
  #isStopped = false;
  /** The last attempt has failed. */
  #hasFailed = false;
  #nextLook: Timer | null = null;
  /** Bytes that earlier coordinators left in the log; 0 after the first deletion. */
  #inheritedBytes: number;
  /** The running deletion delay. It ends early when the log reaches `bytesMax`. */
  #delay: { readonly timer: Timer; readonly bytesMax: number; readonly done: () => void } | null = null;

  constructor(ports: RewritePorts, log: CoordinatorLog, of: { replica: HostedReplica; loadedBytes: number }) {
    this.#ports = ports;
    this.#log = log;
    this.#replica = of.replica;
    this.#loadedStart = of.replica.log.logStart;
    this.#bytes = of.loadedBytes;
    this.#inheritedBytes = of.loadedBytes;
    this.#countedTo = log.appendedBytes;
  }

  /** Another broker is the coordinator: this one must not delete anything. */
  stop(): void {
    this.#isStopped = true;
    this.#nextLook?.cancel();
    this.#delay?.timer.cancel();
    this.#delay = null;
  }

  /** Rewrites the log if it has grown enough. To be called after appends. */
  look(): void {
    this.#countAppends();
    if (this.#delay !== null && this.#bytes >= this.#delay.bytesMax) return this.#endDelay();
    if (this.#isRunning || this.#isStopped || this.#nextLook !== null || !this.#isWorthwhile(this.#bytes)) return;
    if (this.#hasUnloadedRecords) return;
    const { logEnd } = this.#replica.log;
    const heldFrom = this.#ports.kept?.heldFrom() ?? logEnd;
    if (heldFrom < logEnd && !this.#isWorthwhile(this.#bytes * this.#shareBefore(heldFrom, logEnd))) {
      return this.#lookLater();
    }
    this.#isRunning = true;
    const from = { offset: logEnd, bytesBefore: this.#bytes };
    this.#write(this.#ports.standing()[Symbol.iterator](), 0, (standingBytes) => {
      this.#delayDeletion(standingBytes, () => this.#finish(from, standingBytes));
    });
  }

  #countAppends(): void {
    this.#bytes += this.#log.appendedBytes - this.#countedTo;
    this.#countedTo = this.#log.appendedBytes;
  }

  /** Repair has restored records that this coordinator never loaded. They must stay for the next coordinator. */
  get #hasUnloadedRecords(): boolean {
    return this.#replica.log.logStart < this.#loadedStart;
  }

  /** Without a delay, a consumer that is only milliseconds behind would get OFFSET_OUT_OF_RANGE. */
  #delayDeletion(standingBytes: number, done: () => void): void {
    const delayMs = this.#ports.deleteDelayMs();
    const headroomBytes = Math.max(HEADROOM_BYTES_MIN, this.#ports.bytesMin(), GARBAGE_FACTOR * standingBytes);
    // Each new coordinator restarts the delay, so frequent leader changes would let the log grow without limit.
    const isOverdue = this.#inheritedBytes >= 2 * headroomBytes + standingBytes;
    if (delayMs === 0 || isOverdue) return done();
    this.#countAppends();
    const timer = this.#ports.clock.after(delayMs, () => this.#endDelay());
    this.#delay = { timer, bytesMax: this.#bytes + headroomBytes, done };
  }

  #endDelay(): void {
    const delay = this.#delay;
    this.#delay = null;
    delay?.timer.cancel();
    delay?.done();
  }

  #isWorthwhile(bytes: number): boolean {
    return bytes >= this.#ports.bytesMin() && bytes >= GARBAGE_FACTOR * this.#standingBytes;
  }

  /** How much of the log up to `end` lies before `offset`, as if all records were of one size. */
  #shareBefore(offset: number, end: Offset): number {
    const { logStart } = this.#replica.log;
    return offset <= logStart ? 0 : (offset - logStart) / (end - logStart);
  }

  /** By itself: the transaction's end may be the last thing that is ever written to this log. */
  #lookLater(): void {
    if (this.#isStopped) return;
    this.#nextLook = this.#ports.clock.after(HELD_LOOK_MS, () => {
      this.#nextLook = null;
      this.look();
    });
  }

  /** Appends the records part by part. Each part has to be committed before the next, and the last before `done`. */
  #write(standing: Iterator<StandingRecord>, writtenBytes: number, done: (bytes: number) => void): void {
    this.#log.inTurn(() => {
      if (this.#isStopped) return;
      const chunk: StandingRecord[] = [];
      let bytes = 0;
      while (bytes < CHUNK_BYTES) {
        const next = standing.next();
        if (next.done === true) break;
        chunk.push(next.value);
        bytes += bytesOf([next.value]);
      }
      if (chunk.length === 0) return done(writtenBytes);
      this.#appendChunk(chunk, () => this.#write(standing, writtenBytes + bytes, done));
    });
  }

  #appendChunk(chunk: readonly StandingRecord[], next: () => void): void {
    let first: Offset;
    this.#log.append(chunk, (errorCode) => (errorCode === 0 ? next() : this.#giveUp("writing", errorCode)), {
      onAppended: (place) => {
        first = place;
      },
      onCommitted: () => chunk.forEach((record, at) => record.onMoved?.(plusRecords(first, at))),
    });
  }

  /**
   * Waits until all appends are committed. A record that was skipped because a newer record was in flight may be
   * deleted only after that commit.
   */
  #finish(from: { offset: Offset; bytesBefore: number }, standingBytes: number): void {
    this.#log.whenAllCommitted((errorCode) => {
      if (this.#isStopped) return;
      if (errorCode !== 0) return this.#giveUp("writing", errorCode);
      if (this.#hasUnloadedRecords) {
        this.#isRunning = false;
        return;
      }
      const neededFrom = this.#ports.kept?.neededFrom() ?? from.offset;
      const offset = lowerOffset(from.offset, neededFrom as Offset);
      const deletedBytes = Math.round(from.bytesBefore * this.#shareBefore(offset, from.offset));
      this.#deleteBefore({ offset, deletedBytes, standingBytes, isWhole: offset === from.offset });
    });
  }

  #deleteBefore(of: { offset: Offset; deletedBytes: number; standingBytes: number; isWhole: boolean }): void {
    const { offset, deletedBytes, standingBytes, isWhole } = of;
    this.#replica.deleteRecords(offset, { timeoutMs: DELETION_MS_MAX }, (errorCode) => {
      // After a time-out the deletion stands all the same: slow followers get it later.
      const isDone = errorCode === 0 || errorCode === kafkaErrors.REQUEST_TIMED_OUT;
      if (!isDone) return this.#giveUp("deleting", errorCode);
      this.#isRunning = false;
      this.#hasFailed = false;
      this.#standingBytes = standingBytes;
      this.#bytes -= deletedBytes;
      this.#inheritedBytes = 0;
      if (!isWhole) this.#lookLater();
      this.#ports.logger.info("coordinator log rewritten", { offset, deletedBytes, standingBytes });
    });
  }

  /**
   * Keeps the records that were written. The next append tries again. Below min ISR every request of a client ends
   * here, so only the first failure in a row is logged.
   */
  #giveUp(what: string, errorCode: number): void {
    this.#isRunning = false;
    if (!this.#hasFailed) this.#ports.logger.warn("coordinator log rewrite failed", { what, errorCode });
    this.#hasFailed = true;
  }
}
