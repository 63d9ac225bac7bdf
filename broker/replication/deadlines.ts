import type { Clock, Timer } from "#base/clock.ts";

/** A call that is due once, unless cancelled. */
export interface Deadline {
  cancel(): void;
}

/** Deadlines are rounded up to a multiple of this, so that they share wake-ups; longer waits more coarsely. */
const GRAIN_MS = 5;

class Entry implements Deadline {
  readonly dueMs: number;
  readonly sequence: number;
  /** Null once the deadline is cancelled. */
  onDue: (() => void) | null;
  /** The position in the heap; −1 outside of it. */
  index = -1;
  readonly #heap: EntryHeap;

  constructor(heap: EntryHeap, dueMs: number, onDue: () => void) {
    this.#heap = heap;
    this.dueMs = dueMs;
    this.sequence = heap.addedCount;
    this.onDue = onDue;
  }

  cancel(): void {
    this.onDue = null;
    if (this.index >= 0) this.#heap.remove(this);
  }
}

const isBefore = (a: Entry, b: Entry): boolean => (a.dueMs === b.dueMs ? a.sequence < b.sequence : a.dueMs < b.dueMs);

/** A binary min-heap. Entries know their positions, so removing one needs no search. */
class EntryHeap {
  addedCount = 0;
  /** Slots from `#size` on are empty. V8 would free the memory of an array whenever it is popped to length 0. */
  readonly #entries: (Entry | undefined)[] = [];
  #size = 0;

  get first(): Entry | undefined {
    return this.#entries[0];
  }

  add(entry: Entry): void {
    this.addedCount++;
    this.#place(entry, this.#size++);
  }

  remove(entry: Entry): void {
    const last = this.#entries[--this.#size]!;
    this.#entries[this.#size] = undefined;
    if (last !== entry) this.#place(last, entry.index);
    entry.index = -1;
  }

  /** Moves the free slot at `index` up or down to where `entry` belongs. */
  #place(entry: Entry, index: number): void {
    const entries = this.#entries;
    while (index > 0 && isBefore(entry, entries[(index - 1) >> 1]!)) index = this.#move((index - 1) >> 1, index);
    for (let child = 2 * index + 1; child < this.#size; child = 2 * index + 1) {
      if (child + 1 < this.#size && isBefore(entries[child + 1]!, entries[child]!)) child++;
      if (isBefore(entry, entries[child]!)) break;
      index = this.#move(child, index);
    }
    entries[index] = entry;
    entry.index = index;
  }

  /** Returns the slot that has become free. */
  #move(from: number, to: number): number {
    const entry = this.#entries[from]!;
    this.#entries[to] = entry;
    entry.index = to;
    return from;
  }
}

/**
 * Tens of thousands of waits with one timer. Nearly every request sets a deadline and cancels it, which leaves the
 * timer alone. A wait ends late by at most 5 ms or a tenth of its length, never early.
 */
export class Deadlines {
  readonly #clock: Clock;
  readonly #heap = new EntryHeap();
  #timer: Timer | null = null;
  #armedForMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `onDue` once, `delayMs` ≥ 0 from now. */
  after(delayMs: number, onDue: () => void): Deadline {
    const entry = new Entry(this.#heap, this.#round(delayMs), onDue);
    this.#heap.add(entry);
    this.#arm(entry.dueMs);
    return entry;
  }

  /** Forgets every wait; nothing is called any more. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#takeDue(Number.POSITIVE_INFINITY);
  }

  #round(delayMs: number): number {
    const grainMs = delayMs < 1000 ? GRAIN_MS : delayMs < 10_000 ? 20 * GRAIN_MS : 100 * GRAIN_MS;
    return Math.ceil((this.#clock.monotonic() + delayMs) / grainMs) * grainMs;
  }

  /** Makes the timer fire at `dueMs` or earlier. */
  #arm(dueMs: number): void {
    if (dueMs >= this.#armedForMs || this.#isStopped) return;
    this.#timer?.cancel();
    this.#armedForMs = dueMs;
    const delayMs = Math.max(0, dueMs - this.#clock.monotonic());
    this.#timer = this.#clock.after(delayMs, () => this.#fire());
  }

  #fire(): void {
    this.#armedForMs = Number.POSITIVE_INFINITY;
    this.#timer = null;
    // A deadline that one of these calls sets waits for the next timer, even if it is due already.
    for (const entry of this.#takeDue(this.#clock.monotonic())) entry.onDue?.();
    this.#arm(this.#heap.first?.dueMs ?? Number.POSITIVE_INFINITY);
  }

  #takeDue(nowMs: number): Entry[] {
    const due: Entry[] = [];
    for (let entry = this.#heap.first; entry !== undefined && entry.dueMs <= nowMs; entry = this.#heap.first) {
      this.#heap.remove(entry);
      due.push(entry);
    }
    return due;
  }
}
