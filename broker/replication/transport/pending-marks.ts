import type { Clock, Timer } from "#base/clock.ts";
import { NO_OFFSET, type Offset } from "#base/ids.ts";

/** How long a high watermark may wait to be sent with records: a separate frame costs the follower a wake-up. */
const MARK_DELAY_MS = 100;
/** The same delay when consumers that fetch from followers may be waiting for the high watermark. */
const MARK_DELAY_FOR_READERS_MS = 10;
/** After this share of the delay, the frames join the next write of records, whichever partitions it is for. */
const EARLY_SHARE = 0.6;

export interface MarkedChannel {
  readonly isLive: boolean;
  readonly replica: { readonly highWatermark: Offset };
  /** The high watermark of the last frame. */
  readonly sentMark: Offset;
  /** While the channel is among the `PendingMarks`, the high watermark at which it was added; otherwise −1. */
  pendingMark: Offset;
}

interface MarksHost {
  readonly clock: Clock;
  followersServeReads(): boolean;
}

/**
 * The channels of one stream whose follower lacks the newest high watermark. Every data frame carries the high
 * watermark, so a busy partition needs no separate frame: its follower is one push behind. A follower learns each high
 * watermark within two delays, and within one if consumers fetch from followers.
 */
export class PendingMarks<Channel extends MarkedChannel> {
  readonly #host: MarksHost;
  readonly #send: (channels: readonly Channel[]) => void;
  #channels: Channel[] = [];
  #timer: Timer | null = null;
  #earlyAtMs = 0;

  constructor(host: MarksHost, send: (channels: readonly Channel[]) => void) {
    this.#host = host;
    this.#send = send;
  }

  /** The channel's high watermark has risen. */
  add(channel: Channel): void {
    if (channel.pendingMark !== NO_OFFSET) return;
    channel.pendingMark = channel.replica.highWatermark;
    this.#channels.push(channel);
    if (this.#timer === null) this.#startTimer();
  }

  /** The stream is about to write records. Frames that join them save a system call, and a wake-up of both brokers. */
  onPush(): void {
    if (this.#timer !== null && this.#host.clock.monotonic() >= this.#earlyAtMs) this.#sendDue();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#channels = [];
  }

  #startTimer(): void {
    const delayMs = this.#host.followersServeReads() ? MARK_DELAY_FOR_READERS_MS : MARK_DELAY_MS;
    this.#earlyAtMs = this.#host.clock.monotonic() + EARLY_SHARE * delayMs;
    this.#timer = this.#host.clock.after(delayMs, () => this.#sendDue());
  }

  #sendDue(): void {
    const [channels, hasReaders] = [this.#channels, this.#host.followersServeReads()];
    this.#timer?.cancel();
    this.#timer = null;
    this.#channels = [];
    const due: Channel[] = [];
    for (const channel of channels) {
      const isBusy = channel.sentMark >= channel.pendingMark;
      channel.pendingMark = NO_OFFSET;
      if (!channel.isLive || channel.sentMark >= channel.replica.highWatermark) continue;
      if (isBusy && !hasReaders) this.add(channel);
      else due.push(channel);
    }
    if (due.length > 0) this.#send(due);
  }
}
