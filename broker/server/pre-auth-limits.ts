import type { Deadline, Deadlines } from "../replication/deadlines.ts";

/** Kafka's `sasl.server.max.receive.size`: the request size limit of unauthenticated clients. */
export const LOGIN_BYTES_MAX = 512 * 1024;
/** Limit of the bytes received from all unauthenticated clients together. Authentication needs a few hundred. */
const PRE_AUTH_TOTAL_BYTES_MAX = 32 * 1024 * 1024;
/** An unauthenticated client that has sent fewer bytes is exempt from the total limit. */
const PRE_AUTH_BYTES_MIN = 16 * 1024;
/** A client that has not authenticated within this time is disconnected. */
const LOGIN_MS_MAX = 30_000;

/** Limits the time and the bytes that a client of a SASL listener may use before it has authenticated. */
export class PreAuthLimits {
  /** The bytes that all unauthenticated clients have sent. */
  readonly #total: { bytes: number };
  readonly #deadline: Deadline;
  /** Bytes received from this client before authentication. They are included in the total. */
  bytes = 0;

  /** `onDeadline` is also called if the client has authenticated in time. */
  constructor(total: { bytes: number }, deadlines: Deadlines, onDeadline: () => void) {
    this.#total = total;
    this.#deadline = deadlines.after(LOGIN_MS_MAX, onDeadline);
  }

  /** Counts `bytes` that the unauthenticated client has sent. False if they exceed the limits. */
  admit(bytes: number): boolean {
    this.bytes += bytes;
    this.#total.bytes += bytes;
    return this.bytes <= PRE_AUTH_BYTES_MIN || this.#total.bytes <= PRE_AUTH_TOTAL_BYTES_MAX;
  }

  /** Called when the client has authenticated or disconnected. */
  releaseBytes(): void {
    this.#total.bytes -= this.bytes;
    this.bytes = 0;
  }

  close(): void {
    this.#deadline.cancel();
    this.releaseBytes();
  }
}
