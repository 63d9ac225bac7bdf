import { type Clock, within } from "#base/clock.ts";
import { throwIfPermanent } from "../../../client/errors.ts";
import type { Address } from "../../../client/network/dial.ts";

/** With one poll a second, this leaves time to show a failover within two seconds. */
const PATIENCE_MS = 400;
const PATIENCE_MS_MIN = 100;

const keyOf = ({ host, port }: Address): string => `${host}:${port}`;

/**
 * Selects the broker for requests that any broker can handle. It stays with one broker, because the brokers' copies of
 * the metadata differ for a moment after each change. A paused broker keeps its connections open, so the selector does
 * not wait for a timeout: it also asks the next broker, and takes the first response.
 */
export class BrokerSelector {
  readonly #bootstrap: readonly Address[];
  readonly #clock: Clock;
  #discovered: readonly Address[] = [];
  #current: Address;
  #latencyMs = 0;

  /** @param bootstrap  At least one address. */
  constructor(bootstrap: readonly Address[], clock: Clock) {
    this.#bootstrap = bootstrap;
    this.#clock = clock;
    this.#current = bootstrap[0]!;
  }

  /** The broker that is asked first. */
  get current(): Address {
    return this.#current;
  }

  prefer(address: Address): void {
    this.#current = address;
  }

  discover(brokers: readonly Address[]): void {
    if (brokers.length > 0) this.#discovered = brokers;
  }

  /** Returns the first response. If every broker fails, rejects with a permanent error or else the first error. */
  async ask<T>(request: (address: Address) => Promise<T>): Promise<T> {
    const candidates = [this.#current, ...this.#discovered, ...this.#bootstrap];
    const attempts: Promise<{ address: Address; response: T; latencyMs: number }>[] = [];
    // A large cluster's metadata is slow at every broker, and asking them all would only add load.
    let patienceMs = Math.max(PATIENCE_MS, 3 * this.#latencyMs);
    let first: Awaited<(typeof attempts)[number]> | null = null;
    for (const address of new Map(candidates.map((one) => [keyOf(one), one])).values()) {
      const startMs = this.#clock.monotonic();
      const attempt = request(address).then((response) => {
        return { address, response, latencyMs: this.#clock.monotonic() - startMs };
      });
      attempts.push(attempt);
      first = await within(this.#clock, patienceMs, Promise.race([Promise.any(attempts), attempt])).catch(() => null);
      if (first !== null) break;
      patienceMs = Math.max(PATIENCE_MS_MIN, patienceMs / 2);
    }
    first ??= await Promise.any(attempts).catch((error: AggregateError) => {
      throwIfPermanent(error);
      throw error.errors[0];
    });
    this.#current = first.address;
    this.#latencyMs = first.latencyMs;
    return first.response;
  }
}
