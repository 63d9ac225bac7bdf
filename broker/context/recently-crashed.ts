import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { BrokerRow } from "#contract/rows.ts";

/** Long enough for a client to connect to another broker. Listing groups can wait for every listed broker. */
const LISTED_MS = 3000;

/**
 * The fenced brokers that Metadata still lists for librdkafka's admin client. That client requests Metadata as soon as
 * it has lost a connection. If the response omits its cached group coordinator, its calls time out (docs/adr/0077).
 */
export class RecentlyCrashed {
  readonly #clock: Clock;
  /** The brokers that are neither fenced nor shutting down. */
  readonly #running = new Set<BrokerId>();
  readonly #crashedAtMs = new Map<BrokerId, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Ignores a broker that was never seen running: it may have been down for months. */
  observe(rows: readonly BrokerRow[]): void {
    for (const { id, isFenced, isShuttingDown } of rows) {
      const wasRunning = this.#running.delete(id);
      if (!isFenced) this.#crashedAtMs.delete(id);
      if (isShuttingDown) continue;
      if (!isFenced) this.#running.add(id);
      else if (wasRunning) this.#crashedAtMs.set(id, this.#clock.monotonic());
    }
  }

  has(id: BrokerId): boolean {
    const crashedAtMs = this.#crashedAtMs.get(id);
    return crashedAtMs !== undefined && this.#clock.monotonic() - crashedAtMs < LISTED_MS;
  }
}
