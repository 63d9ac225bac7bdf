/** A batch that was verified so long ago is verified again when it is read. Milliseconds. */
export const VERIFIED_MS_MAX = 10 * 60_000;
const MARK_MS = 60_000;

/** All from `position` on was verified at or after `atMs`. */
interface Mark {
  readonly position: number;
  readonly atMs: number;
}

/**
 * The stretch of a file whose batches were verified lately, when they were written or read. Their checksums need no
 * second look until ten minutes are over (docs/adr/0020). Positions are bytes, times those of a monotonic clock.
 */
export class VerifiedRange {
  /** Oldest first, one for each minute and each cut. */
  #marks: Mark[] = [];
  #end = 0;
  /** Before this time, bytes that follow `#end` need no new mark. */
  #nextMarkMs = Number.NEGATIVE_INFINITY;

  /** Whether all of `from` … `to` was verified within the last ten minutes. */
  holds(from: number, to: number, nowMs: number): boolean {
    const start = this.#startAt(nowMs);
    return start !== null && start <= from && to <= this.#end;
  }

  /** `from` … `to` is verified. Where it does not continue what is known, that is forgotten. */
  extend(from: number, to: number, nowMs: number): void {
    if (from === this.#end && nowMs < this.#nextMarkMs) {
      this.#end = to;
      return;
    }
    const start = this.#startAt(nowMs);
    if (start === null || from < start || from > this.#end) {
      this.#marks = [{ position: from, atMs: nowMs }];
      this.#nextMarkMs = nowMs + MARK_MS;
    } else if (to <= this.#end) return;
    else if (nowMs >= this.#nextMarkMs) {
      this.#marks.push({ position: this.#end, atMs: nowMs });
      this.#nextMarkMs = nowMs + MARK_MS;
    }
    this.#end = to;
  }

  /** What stands at `position` and above has gone. */
  cutTo(position: number): void {
    if (position >= this.#end) return;
    this.#marks = this.#marks.filter((mark) => mark.position < position);
    this.#end = position;
    this.#nextMarkMs = Number.NEGATIVE_INFINITY;
  }

  #startAt(nowMs: number): number | null {
    while (this.#marks[0] !== undefined && nowMs - this.#marks[0].atMs >= VERIFIED_MS_MAX) this.#marks.shift();
    return this.#marks[0]?.position ?? null;
  }
}
