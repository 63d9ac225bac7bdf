import type { Clock } from "#base/clock.ts";

export interface ProbePorts {
  readonly clock: Clock;
  /** Whether the port at `host:port` accepts a connection in time. Never rejects. */
  readonly isListening: (address: string, timeoutMs: number) => Promise<boolean>;
}

/** An unbroken series of failed probes, by the times at which the first and the last one ended. */
export interface Silence {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Probes one address, and remembers since when it has accepted no connection. */
export class PortMonitor {
  /** `host:port` */
  readonly address: string;
  readonly #ports: ProbePorts;
  #silence: Silence | null = null;
  #startedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: ProbePorts, address: string) {
    this.#ports = ports;
    this.address = address;
  }

  /** Null unless the last probe failed. */
  get silence(): Silence | null {
    return this.#silence;
  }

  /** The time since the last probe started. */
  get ageMs(): number {
    return this.#ports.clock.monotonic() - this.#startedAtMs;
  }

  async probe(timeoutMs: number): Promise<void> {
    const { clock, isListening } = this.#ports;
    this.#startedAtMs = clock.monotonic();
    const hasAccepted = await isListening(this.address, timeoutMs);
    const nowMs = clock.monotonic();
    this.#silence = hasAccepted ? null : { fromMs: this.#silence?.fromMs ?? nowMs, untilMs: nowMs };
  }
}
