import { assert } from "#base/assert.ts";
import { higherOffset, lowerOffset, type Offset } from "#base/ids.ts";

/**
 * What has become of a record in a group. The first four numbers are Kafka's: the share coordinator stores them. A
 * record that is `rejected`, or has `exhausted` its deliveries, is *archiving*: it waits for its dead letter.
 */
export const recordStates = {
  available: 0,
  acquired: 1,
  acknowledged: 2,
  archived: 4,
  rejected: 5,
  exhausted: 6,
} as const;
export type RecordState = (typeof recordStates)[keyof typeof recordStates];

/** Records that were handed out together. */
export interface Lock {
  readonly memberId: string;
  /** When it ends, by the monotonic clock. */
  readonly dueMs: number;
}

/** Neighbouring records in the same state. */
export interface RecordRun {
  readonly first: Offset;
  readonly last: Offset;
  readonly state: RecordState;
  /** How often they were handed out. 0 for records that have ended: nobody asks any more. */
  readonly deliveryCount: number;
  /** Of acquired records; else null. */
  readonly lock: Lock | null;
  /** What becomes of acquired or archiving records once that is stored; null when nothing is being stored. */
  readonly next: Exclude<RecordState, typeof recordStates.acquired> | null;
}

export const hasEnded = (state: RecordState | null): boolean =>
  state === recordStates.acknowledged || state === recordStates.archived;

export const isArchiving = (state: RecordState | null): boolean =>
  state === recordStates.rejected || state === recordStates.exhausted;

const countOf = ({ first, last }: RecordRun): number => last - first + 1;

const areAlike = (one: RecordRun, other: RecordRun): boolean =>
  one.state === other.state &&
  one.deliveryCount === other.deliveryCount &&
  one.lock === other.lock &&
  one.next === other.next;

/** The records from `start` to `end`, exclusive, as runs without holes between them. */
export class RecordRuns {
  #runs: RecordRun[] = [];
  #start: Offset;
  #acquired = 0;
  #archiving = 0;

  constructor(start: Offset) {
    this.#start = start;
  }

  get start(): Offset {
    return this.#start;
  }

  get end(): Offset {
    const last = this.#runs.at(-1);
    return last === undefined ? this.#start : ((last.last + 1) as Offset);
  }

  /** By rising offsets. */
  get all(): readonly RecordRun[] {
    return this.#runs;
  }

  /** Number of acquired records. */
  get acquiredCount(): number {
    return this.#acquired;
  }

  get archivingCount(): number {
    return this.#archiving;
  }

  /** Index of the run that holds `offset`, or of the first one behind it. */
  indexOf(offset: Offset): number {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#runs[middle]!.last < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Lengthens the window by records that were never handed out, so that it ends behind `last`. */
  extendTo(last: Offset): void {
    if (last < this.end) return;
    const { available: state } = recordStates;
    const fresh: RecordRun = { first: this.end, last, state, deliveryCount: 0, lock: null, next: null };
    this.#replace(this.#runs.length, this.#runs.length, [fresh]);
  }

  /** Shortens the window by the records at its end that were never handed out: the log tells of them again. */
  trimEnd(): void {
    const last = this.#runs.at(-1);
    if (last?.state === recordStates.available && last.deliveryCount === 0) this.#runs.pop();
  }

  /** Forgets everything from `end` on. */
  cutTo(end: Offset): void {
    if (end <= this.#start) {
      this.#runs = [];
      this.#acquired = 0;
      this.#archiving = 0;
      this.#start = end;
    } else if (end < this.end) {
      const at = this.indexOf(end);
      const run = this.#runs[at]!;
      const kept = run.first < end ? [{ ...run, last: (end - 1) as Offset }] : [];
      this.#replace(at, this.#runs.length, kept);
    }
  }

  /** Forgets everything below `start`. */
  moveStart(start: Offset): void {
    if (start <= this.#start) return;
    const at = this.indexOf(start);
    const run = this.#runs[at];
    if (run !== undefined && run.first < start) this.#replace(0, at + 1, [{ ...run, first: start }]);
    else this.#replace(0, at, []);
    this.#start = start;
  }

  /** Asks `change` what becomes of each run from `first` to `last`, both included: the same object for no change. */
  update(first: Offset, last: Offset, change: (run: RecordRun) => RecordRun): void {
    const from = this.indexOf(first);
    const parts: RecordRun[] = [];
    let hasChanged = false;
    let to = from;
    for (; to < this.#runs.length && this.#runs[to]!.first <= last; to++) {
      const run = this.#runs[to]!;
      const isInside = run.first >= first && run.last <= last;
      const part = isInside
        ? run
        : { ...run, first: higherOffset(run.first, first), last: lowerOffset(run.last, last) };
      const changed = change(part);
      if (changed === part) {
        parts.push(run);
        continue;
      }
      hasChanged = true;
      if (run.first < first) parts.push({ ...run, last: (first - 1) as Offset });
      parts.push(changed);
      if (run.last > last) parts.push({ ...run, first: (last + 1) as Offset });
    }
    if (hasChanged) this.#replace(from, to, parts);
  }

  /** Puts `runs` in the place of those from index `from` to `to`, exclusive, and joins neighbours that are alike. */
  #replace(from: number, to: number, runs: readonly RecordRun[]): void {
    const begin = Math.max(0, from - 1);
    const end = Math.min(this.#runs.length, to + 1);
    const before = this.#runs.slice(begin, from);
    const behind = this.#runs.slice(to, end);
    const joined: RecordRun[] = [];
    for (const run of [...before, ...runs, ...behind]) {
      const previous = joined.at(-1);
      if (previous !== undefined && areAlike(previous, run))
        joined[joined.length - 1] = { ...previous, last: run.last };
      else joined.push(run);
    }
    for (const run of this.#runs.splice(begin, end - begin, ...joined)) this.#count(run, -1);
    for (const run of joined) this.#count(run, 1);
    assert(this.#acquired >= 0, "the number of acquired records is not negative");
  }

  #count(run: RecordRun, sign: 1 | -1): void {
    if (run.state === recordStates.acquired) this.#acquired += sign * countOf(run);
    if (isArchiving(run.state)) this.#archiving += sign * countOf(run);
  }
}
