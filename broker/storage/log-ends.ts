import { assert } from "#base/assert.ts";
import type { Offset } from "#base/ids.ts";

export interface LogEndsAtOpen {
  readonly logStart: Offset;
  readonly logEnd: Offset;
  readonly syncedEnd: Offset;
  /** Whether only synced records may be acknowledged. */
  readonly mustSync: boolean;
}

/**
 * Where one log begins and ends, at each level of certainty. Always: syncedEnd ≤ durableEnd ≤ writtenEnd ≤ logEnd,
 * ackableEnd ≤ writtenEnd, keptStart ≤ logStart ≤ logEnd. PartitionLog says what each of them means.
 */
export class LogEnds {
  #logStart: Offset;
  #keptStart: Offset;
  #logEnd: Offset;
  #writtenEnd: Offset;
  #syncedEnd: Offset;
  #durableEnd: Offset;
  #ackableEnd: Offset;

  constructor(open: LogEndsAtOpen) {
    this.#logStart = open.logStart;
    this.#keptStart = open.logStart;
    this.#logEnd = open.logEnd;
    this.#writtenEnd = open.logEnd;
    this.#syncedEnd = open.syncedEnd;
    this.#durableEnd = open.syncedEnd;
    this.#ackableEnd = open.mustSync ? open.syncedEnd : open.logEnd;
    this.#assertOrder();
  }

  get logStart(): Offset {
    return this.#logStart;
  }

  get keptStart(): Offset {
    return this.#keptStart;
  }

  get logEnd(): Offset {
    return this.#logEnd;
  }

  get writtenEnd(): Offset {
    return this.#writtenEnd;
  }

  get syncedEnd(): Offset {
    return this.#syncedEnd;
  }

  get durableEnd(): Offset {
    return this.#durableEnd;
  }

  get ackableEnd(): Offset {
    return this.#ackableEnd;
  }

  appended(end: Offset): void {
    assert(end > this.#logEnd, "an append moves the log's end forward");
    this.#logEnd = end;
  }

  written(end: Offset): void {
    assert(end > this.#writtenEnd, "a write continues where the previous write ended");
    assert(end <= this.#logEnd, "only appended records are written");
    this.#writtenEnd = end;
  }

  synced(end: Offset): void {
    assert(end <= this.#writtenEnd, "only written records are synced");
    if (end > this.#syncedEnd) this.#syncedEnd = end;
    if (end > this.#durableEnd) this.#durableEnd = end;
  }

  /** The write-ahead log has the records from the synced end up to `end`. */
  loggedAhead(end: Offset): void {
    assert(end <= this.#writtenEnd, "only written records are in the write-ahead log");
    if (end > this.#durableEnd) this.#durableEnd = end;
  }

  /** The records at and above `end` are about to be truncated. */
  lowerSynced(end: Offset): void {
    if (end < this.#syncedEnd) this.#syncedEnd = end;
    if (end < this.#durableEnd) this.#durableEnd = end;
  }

  /** Raises `ackableEnd` as far as the setting allows; true when it rose. Another setting never lowers it. */
  raiseAckable({ mustSync }: { mustSync: boolean }): boolean {
    const end = mustSync ? this.#durableEnd : this.#writtenEnd;
    if (end <= this.#ackableEnd) return false;
    this.#ackableEnd = end;
    this.#assertOrder();
    return true;
  }

  /** Hides what lies below `start`. The log start never goes back, and never beyond the log's end. */
  hideBelow(start: Offset): void {
    this.#logStart = Math.max(this.#logStart, Math.min(start, this.#logEnd)) as Offset;
    this.#assertOrder();
  }

  /** Everything that was appended before the log start moved to `start` is synced. */
  keepStart(start: Offset): void {
    // `showFrom` may have lowered the log start since.
    this.#keptStart = Math.max(this.#keptStart, Math.min(start, this.#logStart)) as Offset;
    this.#assertOrder();
  }

  /** The log start was too high, because its checkpoint was damaged. */
  showFrom(start: Offset): void {
    assert(start <= this.#logStart, "a log start is corrected downwards only");
    this.#logStart = start;
    this.#keptStart = Math.min(this.#keptStart, start) as Offset;
    this.#assertOrder();
  }

  /** The records at and above `end` are gone. No write was under way. */
  cutTo(end: Offset): void {
    assert(this.#writtenEnd === this.#logEnd, "a log is truncated only when no write is pending");
    const least = (one: Offset): Offset => (one < end ? one : end);
    this.#logStart = least(this.#logStart);
    this.#keptStart = least(this.#keptStart);
    this.#logEnd = end;
    this.#writtenEnd = end;
    this.#syncedEnd = least(this.#syncedEnd);
    this.#durableEnd = least(this.#durableEnd);
    this.#ackableEnd = least(this.#ackableEnd);
    this.#assertOrder();
  }

  /** The log is empty, and its next record gets offset `start`. */
  restartAt(start: Offset): void {
    this.cutTo(start);
    this.#logStart = start;
    this.#keptStart = start;
    this.#assertOrder();
  }

  /** The local log is empty, and the object store has the records from `logStart` to `logEnd`. */
  restartAbove({ logStart, logEnd }: { logStart: Offset; logEnd: Offset }): void {
    this.cutTo(logEnd);
    this.#logStart = logStart;
    this.#keptStart = logStart;
    this.#syncedEnd = logEnd;
    this.#durableEnd = logEnd;
    this.#ackableEnd = logEnd;
    this.#assertOrder();
  }

  #assertOrder(): void {
    assert(this.#keptStart <= this.#logStart, "a checkpoint hides no record that the log serves");
    assert(this.#logStart <= this.#logEnd, "the log start offset does not exceed the log end offset");
    assert(this.#syncedEnd <= this.#durableEnd, "synced records are durable");
    assert(this.#durableEnd <= this.#writtenEnd, "only written records are synced");
    assert(this.#ackableEnd <= this.#writtenEnd, "only written records are acknowledged");
    assert(this.#writtenEnd <= this.#logEnd, "only appended records are written");
  }
}
