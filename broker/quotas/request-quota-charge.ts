import type { Meter } from "./meter.ts";

/** The maximum value of `throttle_time_ms`. */
const THROTTLE_MS_MAX = 2 ** 31 - 1;

/** One request's usage of its client's quotas, and the resulting throttle time. */
export class RequestQuotaCharge {
  readonly #meter: Meter;
  #throttleMs = 0;
  #isTimed = false;
  #isOverFetchQuota = false;

  constructor(meter: Meter) {
    this.#meter = meter;
  }

  /** The throttle time of the response, rounded up. The broker reads nothing from the client for this time. */
  get throttleMs(): number {
    return Math.min(THROTTLE_MS_MAX, Math.ceil(this.#throttleMs));
  }

  /** See `Meter.hasOwnQuota`. */
  get hasOwnQuota(): boolean {
    return this.#meter.hasOwnQuota;
  }

  /** The client sent so many bytes in a produce request. */
  produced(bytes: number): void {
    this.#raise(this.#meter.charge("producer_byte_rate", bytes));
  }

  /** Bytes of records that the answer may have. When it may have none, the client has to wait. */
  bytesToFetch(): number {
    const bytes = this.#meter.portion("consumer_byte_rate");
    this.#isOverFetchQuota = bytes === 0;
    if (bytes === 0) this.#raise(Math.max(1, this.#meter.tellWait("consumer_byte_rate")));
    return bytes;
  }

  /** The answer has so many bytes of records. */
  fetched(bytes: number): void {
    // The metrics already have the throttle time of this response.
    if (bytes === 0 && this.#isOverFetchQuota) return;
    this.#raise(this.#meter.charge("consumer_byte_rate", bytes));
  }

  /**
   * The request creates or deletes so many partitions. When too many were before, the client has to wait: then a strict
   * request is refused (false). One of an older version is served all the same (KIP-599).
   */
  mutates(partitions: number, { isStrict }: { isStrict: boolean }): boolean {
    if (isStrict && this.#meter.left("controller_mutation_rate") < 0) {
      this.#raise(this.#meter.tellWait("controller_mutation_rate"));
      return false;
    }
    this.#meter.add("controller_mutation_rate", partitions);
    if (!isStrict) this.#raise(this.#meter.tellWait("controller_mutation_rate"));
    return true;
  }

  /** Partitions that `mutates` has counted were neither created nor deleted. */
  refundMutations(partitions: number): void {
    this.#meter.add("controller_mutation_rate", -partitions);
  }

  /** The broker worked so long for the request. Counts once: what comes after the handler has returned is a wait. */
  took(ms: number): void {
    if (this.#isTimed) return;
    this.#isTimed = true;
    this.addTime(ms);
  }

  /** Counts time in addition to the handler's, such as that of a worker thread. */
  addTime(ms: number): void {
    this.#raise(this.#meter.charge("request_percentage", ms));
  }

  #raise(throttleMs: number): void {
    this.#throttleMs = Math.max(this.#throttleMs, throttleMs);
  }
}
