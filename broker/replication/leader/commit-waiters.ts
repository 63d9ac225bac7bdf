import type { Offset } from "#base/ids.ts";
import type { Deadline, Deadlines } from "../deadlines.ts";

/** Kafka's error codes for the outcomes of a wait. */
export const NONE = 0;
export const REQUEST_TIMED_OUT = 7;

interface Waiter {
  readonly lastOffset: Offset;
  readonly done: (errorCode: number) => void;
  deadline: Deadline | null;
  isDone: boolean;
  next: Waiter | null;
}

/**
 * Requests that wait for one partition's high watermark (for acks=1, its ackable end) to pass their offset, like
 * Kafka's produce purgatory. Each completes exactly once: it succeeds, times out, or fails together with all others.
 */
export class CommitWaiters {
  readonly #deadlines: Deadlines;
  /** The ends of a list that is sorted by offset. */
  #first: Waiter | null = null;
  #last: Waiter | null = null;

  constructor(deadlines: Deadlines) {
    this.#deadlines = deadlines;
  }

  get size(): number {
    let size = 0;
    for (let waiter = this.#first; waiter !== null; waiter = waiter.next) if (!waiter.isDone) size++;
    return size;
  }

  /** `done` is called with 0 once `passed` is called with an offset above `lastOffset`. */
  add(lastOffset: Offset, options: { timeoutMs: number }, done: (errorCode: number) => void): void {
    const waiter: Waiter = { lastOffset, done, deadline: null, isDone: false, next: null };
    waiter.deadline = this.#deadlines.after(options.timeoutMs, () => this.#timeOut(waiter));
    const previous = this.#lastUpTo(lastOffset);
    waiter.next = previous === null ? this.#first : previous.next;
    if (previous === null) this.#first = waiter;
    else previous.next = waiter;
    if (waiter.next === null) this.#last = waiter;
  }

  /** Almost always the last waiter: only a retried request waits for an earlier offset. */
  #lastUpTo(offset: Offset): Waiter | null {
    if (this.#last === null || this.#last.lastOffset <= offset) return this.#last;
    let found: Waiter | null = null;
    for (let waiter = this.#first!; waiter.lastOffset <= offset; waiter = waiter.next!) found = waiter;
    return found;
  }

  /** Completes the waits for all offsets below `end`. */
  passed(end: Offset): void {
    while (this.#first !== null && this.#first.lastOffset < end) complete(this.#shift(), NONE);
  }

  /** Fails every wait with the same error. */
  fail(errorCode: number): void {
    const first = this.#first;
    this.#first = null;
    this.#last = null;
    for (let waiter = first; waiter !== null; waiter = waiter.next) complete(waiter, errorCode);
  }

  #timeOut(waiter: Waiter): void {
    complete(waiter, REQUEST_TIMED_OUT);
    // While the high watermark does not advance, only timeouts free waiters.
    while (this.#first?.isDone === true) this.#shift();
  }

  #shift(): Waiter {
    const waiter = this.#first!;
    this.#first = waiter.next;
    if (this.#first === null) this.#last = null;
    // A dead waiter in V8's old generation would keep all later waiters alive until a full collection.
    waiter.next = null;
    return waiter;
  }
}

function complete(waiter: Waiter, errorCode: number): void {
  if (waiter.isDone) return;
  waiter.isDone = true;
  waiter.deadline?.cancel();
  waiter.done(errorCode);
}
