import type { Clock, Timer } from "#base/clock.ts";

/** The interval between moderated pushes. A batch waits half of it on average. */
const INTERVAL_MS = 2;
/** So many batches are pushed without a wait: more would save little. */
const FULL_BATCHES = 4;
/** An idempotent producer has at most so many requests in flight, and librdkafka sends one batch in each. */
const PRODUCER_WINDOW = 5;
/** From this size on, a batch's bytes cost more than its system calls. */
const LARGE_BATCH_BYTES = 16 * 1024;
/** The rate of appends is measured over at least so many batches, and at least so long. */
const SAMPLE = { batches: 16, ms: 50 };
/**
 * A useless wait costs one credit, and moderation stops at none. So it continues while more than a quarter of the waits
 * are useful.
 */
const CREDIT = { initial: 8, forUsefulWait: 3, max: 64 };
const RETRY_MS = 2000;

interface Pushing {
  pushRecords(): void;
}

/**
 * Lets the small batches of a busy leader wait briefly, so that they share one push (docs/adr/0004). They then also
 * share the followers' acks, and the responses to producers and consumers. One moderator serves all partitions of a
 * broker.
 */
export class PushModerator {
  readonly #clock: Clock;
  readonly #hasPushInFlight: () => boolean;
  /** One entry for each batch that waits. */
  #waiting: Pushing[] = [];
  /** 0 while pushes are not moderated. */
  #credit = 0;
  #retryAtMs = 0;
  #sampleBatches = 0;
  #sampleStartMs: number;
  #pushedAtMs = Number.NEGATIVE_INFINITY;
  #pushedBatches = 0;
  #isDecisionQueued = false;
  /** Null unless batches wait beyond their turn of the event loop. */
  #timer: Timer | null = null;
  #halfwayAtMs = 0;
  /**
   * The wait has filled the push, or a batch has arrived in its second half. Producers that wait for each response send
   * nothing by then, and a wait only slows them down.
   */
  #isUseful = false;

  constructor(clock: Clock, hasPushInFlight: () => boolean) {
    this.#clock = clock;
    this.#hasPushInFlight = hasPushInFlight;
    this.#sampleStartMs = clock.monotonic();
  }

  /** Calls `pushRecords` now, or within the interval. */
  onAppend(leadership: Pushing, sizeBytes: number): void {
    if (sizeBytes >= LARGE_BATCH_BYTES) return leadership.pushRecords();
    if (++this.#sampleBatches >= SAMPLE.batches && this.#waiting.length === 0) this.#sampleRate();
    if (this.#credit === 0) return leadership.pushRecords();
    this.#waiting.push(leadership);
    if (this.#isDecisionQueued) return;
    this.#isDecisionQueued = true;
    this.#clock.soon(this.#decide);
  }

  /** Moderation starts at one batch per interval, and stops below half that rate. */
  #sampleRate(): void {
    const nowMs = this.#clock.monotonic();
    const elapsedMs = nowMs - this.#sampleStartMs;
    if (elapsedMs < SAMPLE.ms) return;
    const gapMs = elapsedMs / this.#sampleBatches;
    this.#sampleBatches = 0;
    this.#sampleStartMs = nowMs;
    if (gapMs > 2 * INTERVAL_MS) this.#credit = 0;
    if (gapMs > INTERVAL_MS || this.#credit > 0 || nowMs < this.#retryAtMs) return;
    // A producer that sends one record at a time can be fast too, but never appends while a push is in flight.
    if (this.#hasPushInFlight()) this.#credit = CREDIT.initial;
  }

  /** Runs at the end of a turn of the event loop in which batches were appended. */
  readonly #decide = (): void => {
    this.#isDecisionQueued = false;
    if (this.#waiting.length === 0) return;
    const nowMs = this.#clock.monotonic();
    const { length } = this.#waiting;
    const isFull =
      length >= FULL_BATCHES || (length + this.#pushedBatches >= PRODUCER_WINDOW && this.#hasPushInFlight());
    // Timers have a resolution of 1 ms.
    const waitMs = Math.round(this.#pushedAtMs + INTERVAL_MS - nowMs);
    this.#isUseful = this.#timer !== null && (isFull || nowMs >= this.#halfwayAtMs);
    if (isFull || waitMs <= 0) return this.#push();
    if (this.#timer !== null) return;
    this.#halfwayAtMs = nowMs + waitMs / 2;
    this.#timer = this.#clock.after(waitMs, this.#push);
  };

  readonly #push = (): void => {
    this.#pushedAtMs = this.#clock.monotonic();
    if (this.#timer !== null) {
      this.#timer.cancel();
      this.#timer = null;
      this.#credit = Math.min(CREDIT.max, this.#credit + (this.#isUseful ? CREDIT.forUsefulWait : -1));
      if (this.#credit === 0) this.#retryAtMs = this.#pushedAtMs + RETRY_MS;
    }
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#pushedBatches = waiting.length;
    for (const leadership of waiting) leadership.pushRecords();
  };
}
