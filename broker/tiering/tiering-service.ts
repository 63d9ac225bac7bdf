import type { BrokerStore } from "#contract/tiering.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { MeasuredStore } from "./measured-store.ts";
import { StoreHealth } from "./store-health.ts";
import type { TieringHost } from "./tiering-host.ts";
import { DEFAULT_TIERING_LIMITS, type TieringLimits } from "./tiering-limits.ts";

/** Tiered storage on one broker (docs/adr/0048). A broker without an object store does not load this module. */
export class TieringService {
  readonly #store: ObjectStore;
  readonly #health: StoreHealth;

  constructor(host: TieringHost, overrides: Partial<TieringLimits> = {}) {
    const limits = { ...DEFAULT_TIERING_LIMITS, ...overrides };
    this.#store = new MeasuredStore(host.store, { metrics: host.metrics, onError: () => this.#health.suspect() });
    this.#health = new StoreHealth(host, {
      location: host.store.location,
      limits,
      probe: async () => void (await this.#store.list(`${host.session.clusterId}/probe/`)),
      onChange: () => host.session.hurryHeartbeat(),
      onBug: host.onBug,
    });
  }

  /** For the broker's registration and heartbeats. */
  get report(): BrokerStore {
    return this.#health.report;
  }

  /** The broker has registered. Nothing is written before that: stored metadata may be a copy's. */
  onSession(): void {
    this.#health.start();
  }

  stop(): void {
    this.#health.stop();
    this.#store.close();
  }
}
