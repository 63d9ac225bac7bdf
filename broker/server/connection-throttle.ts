import type { Clock } from "#base/clock.ts";
import type { ClientQuotas } from "../quotas/client-quotas.ts";
import type { Deadline, Deadlines } from "../replication/deadlines.ts";

/** The interval at which a throttled connection checks whether the quotas have changed. */
const LOOK_MS = 1000;

interface ThrottleParts {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly quotas: ClientQuotas;
}

/**
 * Stops reading from a client for the throttle time of its last response, so clients need not wait by themselves
 * (KIP-219). When quotas change, the throttle ends immediately, and the new quotas apply to the next request.
 */
export class ConnectionThrottle {
  readonly #parts: ThrottleParts;
  readonly #onEnd: () => void;
  #untilMs = 0;
  #rows: ClientQuotas["rows"] | null = null;
  #totalQuotas: ClientQuotas["tenantTraffic"]["rules"];
  #deadline: Deadline | null = null;

  constructor(parts: ThrottleParts, onEnd: () => void) {
    this.#parts = parts;
    this.#onEnd = onEnd;
  }

  get isOn(): boolean {
    return this.#deadline !== null;
  }

  begin(throttleMs: number): void {
    if (throttleMs <= 0) return;
    const { clock, quotas } = this.#parts;
    this.#untilMs = Math.max(this.#untilMs, clock.monotonic() + throttleMs);
    this.#rows = quotas.rows;
    this.#totalQuotas = quotas.tenantTraffic.rules;
    if (this.#deadline === null) this.#wait();
  }

  /** The connection is gone. */
  cancel(): void {
    this.#deadline?.cancel();
    this.#deadline = null;
  }

  #wait(): void {
    const { clock, deadlines, quotas } = this.#parts;
    const leftMs = this.#untilMs - clock.monotonic();
    if (leftMs > 0 && quotas.rows === this.#rows && quotas.tenantTraffic.rules === this.#totalQuotas) {
      this.#deadline = deadlines.after(Math.min(leftMs, LOOK_MS), () => this.#wait());
      return;
    }
    this.#deadline = null;
    this.#untilMs = 0;
    this.#onEnd();
  }
}
