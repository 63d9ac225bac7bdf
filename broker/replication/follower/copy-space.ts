import type { Clock } from "#base/clock.ts";
import type { BrokerId, Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { CopySpaceSample } from "#contract/load.ts";
import type { Following } from "./following.ts";

/** A paused copy checks the budget this often. */
export const PAUSED_COPY_RETRY_MS = 2000;
/**
 * Without a budget, a paused copy opens its channel this often, to learn which records the leader has deleted. Each
 * time the leader reads and sends megabytes, and charges them to the throttle that other replicas share.
 */
const PAUSED_COPY_REOPEN_MS = 30_000;
/** A pause has ended if no copy was rejected for this time. */
const PAUSE_EXPIRY_MS = 3 * PAUSED_COPY_RETRY_MS;

interface Append {
  readonly following: Following;
  readonly start: Offset;
  readonly bytes: number;
}

/**
 * Pauses the copies of new replicas before they fill the disk, because a broker exits when a write finds the disk full.
 * A copy can be faster than the checks of the free space, so each check grants a budget until the next one.
 */
export class CopySpace {
  readonly #host: { readonly me: BrokerId; readonly clock: Clock; readonly logger: Logger };
  #checkedBytes = Number.POSITIVE_INFINITY;
  #budgetBytes = Number.POSITIVE_INFINITY;
  /** The appends that the next check may not include, because they were not written at the previous check. */
  #appends: Append[] = [];
  readonly #rejected = new WeakMap<Following, Omit<Append, "following"> & { readonly atMs: number }>();
  #rejectedAtMs = Number.NEGATIVE_INFINITY;

  constructor(host: { readonly me: BrokerId; readonly clock: Clock; readonly logger: Logger }) {
    this.#host = host;
  }

  /** For the controller. Undefined if the file system does not report its size. */
  get sample(): CopySpaceSample | undefined {
    if (this.#checkedBytes === Number.POSITIVE_INFINITY) return undefined;
    return { availableBytes: Math.max(0, Math.floor(this.#checkedBytes)), isPaused: this.#isPaused };
  }

  get #isPaused(): boolean {
    return this.#host.clock.monotonic() - this.#rejectedAtMs < PAUSE_EXPIRY_MS;
  }

  /** @param availableBytes  See `SpaceCheck.copyBytesMax`. */
  onChecked(availableBytes: number): void {
    this.#checkedBytes = availableBytes;
    this.#budgetBytes = this.#appends.reduce((rest, { bytes }) => rest - bytes, availableBytes);
    this.#appends = this.#appends.filter(
      ({ following, start }) => following.isCopying && following.partition.log.writtenEnd <= start,
    );
  }

  /** Whether the follower may append these batches. If so, they are charged to the budget. */
  admit(following: Following, frame: { readonly batches: Uint8Array; readonly highWatermark: Offset }): boolean {
    const { row, log, topic, partition } = following.partition;
    const { me, clock, logger } = this.#host;
    if (!row.adding.includes(me) || row.isr.includes(me)) return true;
    // The leader may have proposed this replica for the ISR, and the high watermark then waits for it.
    if (log.logEnd >= frame.highWatermark || this.#checkedBytes === Number.POSITIVE_INFINITY) return true;
    const bytes = frame.batches.length;
    if (bytes <= this.#budgetBytes) {
      this.#budgetBytes -= bytes;
      this.#appends.push({ following, start: log.logEnd, bytes });
      return true;
    }
    if (!this.#isPaused) {
      const advice = "expand the disk, delete records, or cancel the reassignment";
      logger.warn(`disk nearly full: pausing the copies of new replicas; ${advice}`, { topic, partition });
    }
    this.#rejectedAtMs = clock.monotonic();
    this.#rejected.set(following, { start: log.logEnd, bytes, atMs: this.#rejectedAtMs });
    return false;
  }

  /** Whether the follower should keep its channel closed, because the batches that it has rejected still do not fit. */
  staysPaused(following: Following): boolean {
    const rejected = this.#rejected.get(following);
    if (rejected?.start !== following.partition.log.logEnd || rejected.bytes <= this.#budgetBytes) return false;
    const nowMs = this.#host.clock.monotonic();
    if (nowMs - rejected.atMs >= PAUSED_COPY_REOPEN_MS) return false;
    this.#rejectedAtMs = nowMs;
    return true;
  }
}
