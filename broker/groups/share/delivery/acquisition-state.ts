import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { type RecordRun, type RecordRuns, recordStates } from "./record-runs-state.ts";

/** Batches that a group may get, by rising offsets: those with records that are neither aborted nor markers. */
export interface OfferedBatches {
  /** Moves to the next batch; false behind the last one. */
  next(): boolean;
  /** Of the current batch. */
  readonly first: Offset;
  readonly last: Offset;
  /** Everything below was looked at, and what was not offered is nothing for the group. */
  readonly end: Offset;
}

export interface AcquisitionLimits {
  /** The batch that reaches this number is given whole, unless `isStrict` or it is huge. */
  readonly recordsMax: number;
  readonly isStrict: boolean;
  /** Stretches are cut at the next batch once they have so many records: clients acknowledge each by itself. */
  readonly stretchRecords: number;
  /** A record that was handed out so often is not handed out again. */
  readonly deliveriesMax: number;
  /** From its start on, a group's window has at most so many records. */
  readonly windowMax: number;
  /** The acquisition stops before a record on its last attempt. */
  readonly skipsLastAttempts?: boolean;
}

/**
 * A larger batch is handed out in parts. Its producer chooses the number of records, up to billions, and a member may
 * say something else of each: the window would have a run for each of them.
 */
const BATCH_RECORDS_MAX = 10_000;

/** Whether the next delivery of the available `run` is its last attempt: another failure archives its records. */
export const isOnLastAttempt = ({ deliveryCount }: RecordRun, deliveriesMax: number): boolean =>
  deliveryCount >= deliveriesMax - 1;

/**
 * From this delivery count on, records are delivered in smaller and smaller numbers, and alone on their last attempt.
 * That separates a poison record from the records that failed with it.
 */
const slowsAt = (deliveriesMax: number): number => Math.ceil(deliveriesMax / 2);

/** A part of all records that have failed as often, whether they stand together or between accepted ones. */
function togetherMax(runs: RecordRuns, first: RecordRun, deliveriesMax: number): number {
  if (isOnLastAttempt(first, deliveriesMax)) return 1;
  const { deliveryCount } = first;
  const alike = runs.all.filter((run) => run.state === recordStates.available && run.deliveryCount === deliveryCount);
  const count = alike.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  return Math.max(1, count >> (deliveryCount - slowsAt(deliveriesMax) + 1));
}

/** Chooses which of the offered records one member gets. It changes nothing. */
export class Acquisition {
  /** The first and last offset of each offered stretch up to `end`, one after the other. */
  readonly stretches: Offset[] = [];
  /** Where batches begin at which the acquired records are cut. */
  readonly cuts: Offset[] = [];
  /** The choice was made among everything below. */
  end: Offset;
  readonly #runs: RecordRuns;
  readonly #limits: AcquisitionLimits;
  #room: number;
  #isStrict: boolean;
  #count = 0;
  #runAt: number;
  /** The first run, when it has failed often. Then only runs that have failed just as often come with it. */
  #slow: RecordRun | null = null;
  #stretchFirst: Offset | null = null;

  constructor(runs: RecordRuns, offered: OfferedBatches, limits: AcquisitionLimits) {
    this.#runs = runs;
    this.#limits = limits;
    this.#room = limits.recordsMax;
    this.#isStrict = limits.isStrict;
    this.end = higherOffset(offered.end, runs.start);
    this.#runAt = runs.indexOf(this.end);
    while (this.#count < this.#room) {
      if (!offered.next()) {
        this.end = higherOffset(offered.end, this.end);
        return;
      }
      if (offered.last < this.end) continue;
      const first = higherOffset(offered.first, this.end);
      const stop = this.#stopWithin(first, lowerOffset(offered.last, (first + BATCH_RECORDS_MAX - 1) as Offset));
      if (stop > first) this.#add(first, (stop - 1) as Offset);
      this.end = stop;
      if (stop <= offered.last) return;
    }
  }

  #add(first: Offset, last: Offset): void {
    this.#stretchFirst ??= first;
    if (!this.#isStrict && first - this.#stretchFirst >= this.#limits.stretchRecords) {
      this.cuts.push(first);
      this.#stretchFirst = first;
    }
    if (this.stretches.at(-1) === first - 1) this.stretches[this.stretches.length - 1] = last;
    else this.stretches.push(first, last);
  }

  /** Behind the last offset from `first` to `last` that belongs to this hand-out. */
  #stopWithin(first: Offset, last: Offset): Offset {
    const runs = this.#runs.all;
    let at = first;
    while (at <= last) {
      while (this.#runAt < runs.length && runs[this.#runAt]!.last < at) this.#runAt++;
      const run = runs[this.#runAt];
      const runLast = run === undefined ? last : lowerOffset(run.last, last);
      if (run === undefined ? !this.#mayLengthen(at) : !this.#admits(run)) return at;
      if (run === undefined || run.state === recordStates.available) {
        const count = runLast - at + 1;
        if (this.#isStrict && this.#count + count > this.#room) {
          const stop = (at + this.#room - this.#count) as Offset;
          this.#count = this.#room;
          return stop;
        }
        this.#count += count;
      }
      at = (runLast + 1) as Offset;
    }
    return at;
  }

  #mayLengthen(to: Offset): boolean {
    return this.#slow === null && to - this.#runs.start < this.#limits.windowMax;
  }

  /** Whether the hand-out may go on with `run`. */
  #admits(run: RecordRun): boolean {
    if (run.state !== recordStates.available || run.deliveryCount === this.#slow?.deliveryCount) return true;
    if (this.#slow !== null) return false;
    if (run.deliveryCount < slowsAt(this.#limits.deliveriesMax)) return true;
    if (this.#count > 0) return false;
    if (this.#limits.skipsLastAttempts === true && isOnLastAttempt(run, this.#limits.deliveriesMax)) return false;
    this.#slow = run;
    this.#isStrict = true;
    this.#room = Math.min(this.#room, togetherMax(this.#runs, run, this.#limits.deliveriesMax));
    return true;
  }
}
