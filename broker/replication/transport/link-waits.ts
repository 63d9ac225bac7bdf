import type { BrokerId } from "#base/ids.ts";

/** What one end of a replication stream has measured since its previous sample. */
export interface LinkSample {
  readonly peer: BrokerId;
  readonly waitMs: number;
  /** The wait proves nothing, because the pushes may have queued behind a backlog. */
  readonly isCopyingBacklog?: boolean;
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

/** How long a leader waits for the acks on one stream. */
export class AckWaits {
  #longestMs = 0;
  #bytes = 0;
  #backlogAckedAtMs = Number.NEGATIVE_INFINITY;

  onAcked({ bytes, awaitedSinceMs }: Push, nowMs: number): void {
    this.#bytes += bytes;
    if (awaitedSinceMs === null) this.#backlogAckedAtMs = nowMs;
    else this.#longestMs = Math.max(this.#longestMs, nowMs - awaitedSinceMs);
  }

  takeSample(channels: Iterable<Pick<Push, "awaitedSinceMs">>, nowMs: number): Omit<LinkSample, "peer"> {
    let waitMs = this.#longestMs;
    for (const { awaitedSinceMs } of channels) waitMs = Math.max(waitMs, nowMs - (awaitedSinceMs ?? nowMs));
    const isCopyingBacklog = nowMs - this.#backlogAckedAtMs < BACKLOG_MS;
    const sample = { waitMs, isCopyingBacklog, bytes: this.#bytes };
    this.#longestMs = 0;
    this.#bytes = 0;
    return sample;
  }
}
