import type { BrokerId } from "#base/ids.ts";
import { SLOW_WAIT_MS } from "#contract/wait-report.ts";

/** What one end of a replication stream has measured since its previous sample. */
export interface LinkSample {
  readonly peer: BrokerId;
  readonly waitMs: number;
  /** The wait proves nothing, because the pushes may have queued behind a backlog. */
  readonly isCopyingBacklog?: boolean;
  /** The pushes queue behind the leader's own bulk data, which the follower receives steadily. */
  readonly isSaturated?: boolean;
  /** The bytes of the records that the stream has delivered. */
  readonly bytes: number;
}

/** One data frame that the follower has not acked. */
export interface Push {
  readonly bytes: number;
  /** Null for a part of a backlog, which no commit awaits. */
  readonly awaitedSinceMs: number | null;
}

/** A stream counts as copying a backlog for this long after a part of it was acked. */
const BACKLOG_MS = 2000;
/** Fewer bytes in flight fill no link, so they wait for another reason. */
const BULK_BYTES = 64 * 1024;
/** Up to this many times a link's latency, the latency explains a wait. */
const LATENCY_FACTOR = 3;

/** How long a leader waits for the acks on one stream. */
export class AckWaits {
  #longestMs = 0;
  #bytes = 0;
  #backlogAckedAtMs = Number.NEGATIVE_INFINITY;
  #heardAtMs = Number.NEGATIVE_INFINITY;
  #longestSilenceMs = 0;
  /**
   * A link with a long latency also delivers steadily, but its waits begin with a silence of that length. A queue grows
   * without one. This is the silence with which the current slow waits began.
   */
  #latencyMs = 0;
  #isLatencyKnown = false;

  /** The follower has sent an ack, or a ping while it receives a long frame. A lossy link delays both. */
  onHeard(nowMs: number): void {
    this.#longestSilenceMs = Math.max(this.#longestSilenceMs, nowMs - this.#heardAtMs);
    this.#heardAtMs = nowMs;
  }

  onAcked({ bytes, awaitedSinceMs }: Push, nowMs: number): void {
    this.#bytes += bytes;
    if (awaitedSinceMs === null) this.#backlogAckedAtMs = nowMs;
    else this.#longestMs = Math.max(this.#longestMs, nowMs - awaitedSinceMs);
  }

  takeSample(
    { channels, unackedBytes }: { channels: Iterable<Pick<Push, "awaitedSinceMs">>; unackedBytes: number },
    nowMs: number,
  ): Omit<LinkSample, "peer"> {
    let waitMs = this.#longestMs;
    for (const { awaitedSinceMs } of channels) waitMs = Math.max(waitMs, nowMs - (awaitedSinceMs ?? nowMs));
    const isCopyingBacklog = nowMs - this.#backlogAckedAtMs < BACKLOG_MS;
    const silenceMs = Math.max(this.#longestSilenceMs, nowMs - this.#heardAtMs);
    this.#noteLatency({ waitMs, silenceMs });
    const isBulk = unackedBytes + this.#bytes >= BULK_BYTES;
    const isSaturated = isBulk && silenceMs < SLOW_WAIT_MS && waitMs >= LATENCY_FACTOR * this.#latencyMs;
    const sample = { waitMs, isCopyingBacklog, isSaturated, bytes: this.#bytes };
    this.#longestSilenceMs = 0;
    this.#longestMs = 0;
    this.#bytes = 0;
    return sample;
  }

  #noteLatency({ waitMs, silenceMs }: { waitMs: number; silenceMs: number }): void {
    if (waitMs < SLOW_WAIT_MS) {
      this.#latencyMs = 0;
      this.#isLatencyKnown = false;
    } else if (silenceMs < SLOW_WAIT_MS) this.#isLatencyKnown = true;
    else if (!this.#isLatencyKnown) this.#latencyMs = Math.max(this.#latencyMs, Math.min(silenceMs, waitMs));
  }
}
