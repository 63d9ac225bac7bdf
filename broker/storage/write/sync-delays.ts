/** Well above the fsync of a healthy disk, also of a rotating one. */
const LONG_WAIT_MS = 50;

/** An fsync that acknowledgements have awaited, in monotonic time. */
interface AwaitedSync {
  readonly startMs: number;
  readonly endMs: number;
  /** `limitedMs` at `startMs`. */
  readonly limitedBeforeMs: number;
  /** This commit of the write-ahead log, and those that wait behind it. */
  readonly queuedCommits?: number;
  /** The queue of commits is so long that the broker slows its producers. */
  readonly isCongested?: boolean;
}

/**
 * Measures for how long syncing limits the broker. The time in fsyncs would not tell: with group commit, a broker
 * under steady load always has one in flight, on any disk. So only the fsyncs count that make writes wait for long.
 */
export class SyncDelays {
  #limitedMs = 0;
  #countedUntilMs = Number.NEGATIVE_INFINITY;

  /** Never grows faster than the clock: concurrent fsyncs count once. */
  get limitedMs(): number {
    return this.#limitedMs;
  }

  /** Called when the fsync ends. */
  note({ startMs, endMs, limitedBeforeMs, queuedCommits = 1, isCongested = false }: AwaitedSync): void {
    if (!isCongested && (endMs - startMs) * queuedCommits < LONG_WAIT_MS) return;
    const uncountedMs = endMs - Math.max(startMs, this.#countedUntilMs);
    // A shorter fsync may have begun and ended meanwhile, and has counted only its own part of this one.
    this.#limitedMs = Math.max(this.#limitedMs + uncountedMs, limitedBeforeMs + endMs - startMs);
    this.#countedUntilMs = endMs;
  }
}
