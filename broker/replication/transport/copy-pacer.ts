import type { Clock } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import { RateLimiter } from "#base/rate-limiter.ts";

/** A client's request waits for at most one frame on each broker, so paced frames are small. */
export const PACED_FRAME_BYTES = 128 * 1024;
/** The share of the time in which a leader has a paced frame in flight. */
const DUTY_CYCLE = 0.2;
export const PACED_BYTES_PER_SECOND_MIN = 4 * 1024 * 1024;
/** In addition to the paced rate, a copy may send this multiple of what is produced to its partition. */
const PRODUCE_MULTIPLE = 1.5;
/** The weight of one frame in the average round trip. */
const SAMPLE_WEIGHT = 0.1;
const ACTIVITY_CHECK_MS = 250;
/** A broker is idle after this time without client traffic. */
const IDLE_AFTER_MS = 2000;

/** The pacing state of one replication channel. */
export class PacedCopy {
  /** The frame whose round trip is being measured. */
  probe: { readonly end: Offset; readonly bytes: number; readonly sentAtMs: number } | null = null;
  /** Bytes sent in addition to the paced rate. */
  creditedBytes = 0;
  readonly #replica: { readonly producedBytes: number };
  readonly #producedBefore: number;

  constructor(replica: { readonly producedBytes: number }) {
    this.#replica = replica;
    this.#producedBefore = replica.producedBytes;
  }

  /** While this is positive, the copy does not wait. So it gains on any producer. */
  get creditBytes(): number {
    return (this.#replica.producedBytes - this.#producedBefore) * PRODUCE_MULTIPLE - this.creditedBytes;
  }
}

/**
 * Paces the copies of automatic moves while clients use this broker (docs/adr/0056). The rate follows the round trip of
 * a frame, which grows when the leader, the network, the follower or its disk is busy.
 */
export class CopyPacer {
  readonly #clock: Clock;
  readonly #clientBytes: () => number;
  readonly #budget: RateLimiter;
  #msPerByte = (1000 * DUTY_CYCLE) / PACED_BYTES_PER_SECOND_MIN;
  #seenClientBytes = 0;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #activeUntilMs = Number.NEGATIVE_INFINITY;

  /** @param clientBytes  A number that changes whenever clients use this broker's replicas. */
  constructor(clock: Clock, clientBytes: () => number) {
    this.#clock = clock;
    this.#clientBytes = clientBytes;
    this.#budget = new RateLimiter(clock, () => this.#bytesPerSecond);
  }

  get #bytesPerSecond(): number {
    const rate = (1000 * DUTY_CYCLE) / this.#msPerByte;
    return Math.min(Number.MAX_SAFE_INTEGER, Math.max(PACED_BYTES_PER_SECOND_MIN, rate));
  }

  get hasClients(): boolean {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#checkedAtMs >= ACTIVITY_CHECK_MS) {
      const bytes = this.#clientBytes();
      if (bytes !== this.#seenClientBytes) this.#activeUntilMs = nowMs + IDLE_AFTER_MS;
      this.#seenClientBytes = bytes;
      this.#checkedAtMs = nowMs;
    }
    return nowMs < this.#activeUntilMs;
  }

  /** 0 if the next frame may be sent. Otherwise the milliseconds until the next attempt. */
  waitMs(copy: PacedCopy): number {
    return copy.creditBytes > 0 ? 0 : this.#budget.pollMs;
  }

  onSent(copy: PacedCopy, { bytes, end }: { bytes: number; end: Offset }): void {
    if (copy.creditBytes > 0) copy.creditedBytes += bytes;
    else this.#budget.charge(bytes);
    // The round trip of a short frame is mostly latency, and says little about the cost of a byte.
    if (bytes >= PACED_FRAME_BYTES / 2) copy.probe ??= { end, bytes, sentAtMs: this.#clock.monotonic() };
  }

  onAck(copy: PacedCopy, logEnd: Offset): void {
    const { probe } = copy;
    if (probe === null || logEnd < probe.end) return;
    copy.probe = null;
    this.#msPerByte += ((this.#clock.monotonic() - probe.sentAtMs) / probe.bytes - this.#msPerByte) * SAMPLE_WEIGHT;
  }
}
