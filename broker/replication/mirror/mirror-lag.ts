import type { Clock } from "#base/clock.ts";
import { higherOffset, NO_OFFSET, type Offset } from "#base/ids.ts";

const SAMPLES_MAX = 32;

/** The lag of a mirrored partition. Without a heartbeat, all but `heartbeatAgeMs` are −1. */
export interface LagReport {
  readonly sourceHighWatermark: Offset;
  readonly lagRecords: number;
  readonly lagMs: number;
  readonly heartbeatAgeMs: number;
}

/**
 * What one leader has heard of the source's partition. The lag in time comes from this broker's clock, because
 * producers set the timestamps of records: it is the age of the first heartbeat that the log has not caught up with.
 */
export class MirrorLag {
  readonly #clock: Clock;
  /** When each of the source's high watermarks was first reported, in rising order. */
  readonly #samples: { highWatermark: Offset; readonly atMs: number }[] = [];
  #sourceLogStart = NO_OFFSET;
  #sourceHighWatermark = NO_OFFSET;
  #heartbeatAtMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#heartbeatAtMs = clock.monotonic();
  }

  /** @param committed  this log's high watermark */
  onHeartbeat(
    source: { readonly sourceLogStart: Offset; readonly sourceHighWatermark: Offset },
    committed: Offset,
  ): void {
    const { sourceLogStart, sourceHighWatermark: highWatermark } = source;
    this.#heartbeatAtMs = this.#clock.monotonic();
    this.#sourceLogStart = sourceLogStart;
    this.#sourceHighWatermark = highWatermark;
    const samples = this.#samples;
    while (samples.length > 0 && samples[0]!.highWatermark <= committed) samples.shift();
    if (highWatermark <= (samples.at(-1)?.highWatermark ?? committed)) return;
    if (samples.length === SAMPLES_MAX) this.#mergeClosest();
    samples.push({ highWatermark, atMs: this.#heartbeatAtMs });
  }

  /** The merged sample has the earlier time, so that the lag is never understated. */
  #mergeClosest(): void {
    const samples = this.#samples;
    const spanMs = (at: number): number => (samples[at + 2]?.atMs ?? this.#heartbeatAtMs) - samples[at]!.atMs;
    let closest = 0;
    for (let at = 1; at < samples.length - 1; at++) if (spanMs(at) < spanMs(closest)) closest = at;
    samples[closest]!.highWatermark = samples[closest + 1]!.highWatermark;
    samples.splice(closest + 1, 1);
  }

  /** @param committed  this log's high watermark */
  report(committed: Offset): LagReport {
    const nowMs = this.#clock.monotonic();
    const sourceHighWatermark = this.#sourceHighWatermark;
    const heartbeatAgeMs = Math.round(nowMs - this.#heartbeatAtMs);
    if (sourceHighWatermark < 0) return { sourceHighWatermark, lagRecords: -1, lagMs: -1, heartbeatAgeMs };
    const lagRecords = Math.max(0, sourceHighWatermark - higherOffset(committed, this.#sourceLogStart));
    const first = lagRecords === 0 ? undefined : this.#samples.find(({ highWatermark }) => highWatermark > committed);
    return { sourceHighWatermark, lagRecords, lagMs: Math.round(nowMs - (first?.atMs ?? nowMs)), heartbeatAgeMs };
  }
}
