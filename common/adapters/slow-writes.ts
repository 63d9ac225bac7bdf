import { performance } from "node:perf_hooks";
import { cpuWaitMs } from "./cpu-waits.ts";

const SLOW_WRITE_MS = 5;
/** After a slow write the disk uses the pool for so many times as long, at most for `SLOW_PERIOD_MS`. */
const SLOW_TIMES = 20;
const SLOW_PERIOD_MS = 10_000;
/** A wait of this length is rarely the scheduler's doing. */
const STALL_MS = 20;
/** A write that has been in the pool for this long may hang, and so may the next write. */
const HANG_MS = 100;
/** After a stall during an fsync, the pool writes during all fsyncs for this long. */
const SYNC_PERIOD_MS = 600_000;
/** Asking the system costs as much as a small write. So an answer serves for this long, and may excuse as much. */
const ANSWER_MS = 10;
/** The system is asked only for so long after a write that seemed slow. */
const WATCH_MS = 60_000;
/** A low estimate of the CPU time that the pool adds to a write. */
const POOL_COST_MS = 0.02;
/** Limits the credit, and so the longest stall that is ignored. */
const CREDIT_MS_MAX = 50;

/**
 * Tells one disk when to leave its writes to Node's thread pool. A write in the calling thread costs a copy into the
 * page cache. Through the pool it costs several times as much, for waking and switching threads (docs/adr/0006). But
 * when the kernel throttles writers, a write in the calling thread blocks the event loop.
 *
 * On a busy machine a write also takes long when another process got the processor meanwhile. That time does not
 * count: the pool would make the machine busier still. Neither does a rare, short stall, if earlier fast writes have
 * saved more time than it took.
 */
export class SlowWrites {
  readonly #waitedMs: () => number;
  readonly #idleMs: () => number;
  /** The unfinished writes in the pool, oldest first. */
  readonly #poolWrites = new Set<{ readonly idleBeforeMs: number }>();
  #untilMs = 0;
  #syncs = 0;
  #avoidSyncsUntilMs = 0;
  #watchUntilMs = 0;
  #askedAtMs = Number.NEGATIVE_INFINITY;
  #waitedBeforeMs = 0;
  /** The time that fast writes have saved, less the stalls. Some disks stall only during fsyncs. */
  readonly #creditMs = { duringSyncs: 0, betweenSyncs: 0 };
  #stallEndedAtMs = Number.NEGATIVE_INFINITY;

  constructor(waitedMs = cpuWaitMs, idleMs = (): number => performance.nodeTiming.idleTime) {
    this.#idleMs = idleMs;
    this.#waitedMs = waitedMs;
  }

  /** Whether a write may begin in the calling thread. If so, `note` is to be called after it. */
  allows(nowMs: number): boolean {
    if (nowMs < this.#untilMs || (this.#syncs > 0 && nowMs < this.#avoidSyncsUntilMs)) return false;
    if (this.#poolWrites.size > 0 && this.#hasHangingWrite()) return false;
    if (nowMs < this.#watchUntilMs && nowMs - this.#askedAtMs > ANSWER_MS) {
      this.#askedAtMs = nowMs;
      this.#waitedBeforeMs = this.#waitedMs();
    }
    return true;
  }

  note(startedAtMs: number, endedAtMs: number): void {
    const phase = this.#syncs > 0 ? "duringSyncs" : "betweenSyncs";
    if (endedAtMs - startedAtMs <= SLOW_WRITE_MS) {
      this.#creditMs[phase] = Math.min(CREDIT_MS_MAX, this.#creditMs[phase] + POOL_COST_MS);
      return;
    }
    const isWatched = startedAtMs < this.#watchUntilMs;
    const waitedMs = isWatched ? this.#waitedMs() - this.#waitedBeforeMs : 0;
    const tookMs = endedAtMs - startedAtMs - waitedMs;
    this.#watchUntilMs = endedAtMs + WATCH_MS;
    if (tookMs <= SLOW_WRITE_MS) return;
    const isRare = startedAtMs - this.#stallEndedAtMs >= tookMs * SLOW_TIMES;
    const isIgnored = isRare && tookMs <= this.#creditMs[phase];
    this.#stallEndedAtMs = endedAtMs;
    this.#creditMs[phase] = isIgnored ? this.#creditMs[phase] - tookMs : 0;
    if (isIgnored) return;
    this.#usePool({ nowMs: endedAtMs, tookMs });
    if (tookMs > STALL_MS && isWatched && this.#syncs > 0) this.#avoidSyncsUntilMs = endedAtMs + SYNC_PERIOD_MS;
  }

  /**
   * Keeps writes in the pool while they stall there, so that the event loop need not try the disk. Only the event
   * loop's idle time counts: a busy event loop sees every completion late.
   */
  async watchPoolWrite<T>(write: Promise<T>): Promise<T> {
    const isSlow = performance.now() < this.#untilMs;
    const entry = { idleBeforeMs: this.#idleMs() };
    this.#poolWrites.add(entry);
    const result = await write.finally(() => this.#poolWrites.delete(entry));
    const tookMs = this.#idleMs() - entry.idleBeforeMs;
    if (tookMs > (isSlow ? STALL_MS : HANG_MS)) this.#usePool({ nowMs: performance.now(), tookMs });
    return result;
  }

  /** An fsync holds locks on pages and on the journal, which a write may need. */
  async watchSync(sync: Promise<void>): Promise<void> {
    this.#syncs++;
    try {
      await sync;
    } finally {
      this.#syncs--;
    }
  }

  #hasHangingWrite(): boolean {
    const [oldest] = this.#poolWrites;
    return oldest !== undefined && this.#idleMs() - oldest.idleBeforeMs > HANG_MS;
  }

  #usePool({ nowMs, tookMs }: { nowMs: number; tookMs: number }): void {
    this.#untilMs = Math.max(this.#untilMs, nowMs + Math.min(SLOW_PERIOD_MS, tookMs * SLOW_TIMES));
  }
}
