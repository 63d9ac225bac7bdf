import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import { STATE_HEAP_SHARE, STATE_KINDS, type StateKind } from "./state-kinds.ts";
import { StatePool } from "./state-pool.ts";

const WARNING_INTERVAL_MS = 60_000;

/** The memory for all state that clients create in one broker: one pool for each kind (docs/adr/0039). */
export class StateMemory {
  readonly pools: Readonly<Record<StateKind, StatePool>>;
  readonly #all: readonly StatePool[];
  readonly #totalBytes: number;
  readonly #ports: { readonly clock: Clock; readonly logger: Logger };
  readonly #warnedAtMs = new Map<StateKind, number>();

  /** @param heapBytes  the broker's heap limit. Infinity: nothing is limited. */
  constructor(ports: { readonly clock: Clock; readonly logger: Logger }, heapBytes: number) {
    this.#ports = ports;
    this.#totalBytes = heapBytes * STATE_HEAP_SHARE;
    const owner = { freeBytes: () => this.#freeBytes(), onRejected: (pool: StatePool) => this.#warn(pool) };
    this.#all = Object.entries(STATE_KINDS).map(
      ([kind, { percent }]) => new StatePool(kind as StateKind, Math.floor((heapBytes * percent) / 100), owner),
    );
    this.pools = Object.fromEntries(this.#all.map((pool) => [pool.kind, pool])) as Record<StateKind, StatePool>;
  }

  /**
   * Followers can take producer state above its limit. That excess is not counted here, because it is dropped when the
   * memory is needed: it must not keep a coordinator from loading.
   */
  #freeBytes(): number {
    let bytes = this.#totalBytes;
    for (const { kind, usedBytes, limitBytes } of this.#all) {
      // Schemas within their limit must not take the memory that the other coordinators need in a failover.
      if (kind === "schemas") bytes -= Math.max(0, usedBytes - limitBytes);
      else bytes -= STATE_KINDS[kind].isCoordinated ? usedBytes : Math.min(usedBytes, limitBytes);
    }
    return bytes;
  }

  #warn({ kind, usedBytes, limitBytes, rejections }: StatePool): void {
    const nowMs = this.#ports.clock.monotonic();
    if (nowMs - (this.#warnedAtMs.get(kind) ?? Number.NEGATIVE_INFINITY) < WARNING_INTERVAL_MS) return;
    this.#warnedAtMs.set(kind, nowMs);
    const fields = { kind, usedBytes, limitBytes, rejections };
    this.#ports.logger.warn("rejected new client state: delete unused state, or give the broker more memory", fields);
  }

  addMetrics(metrics: Metrics): void {
    const each = (read: (pool: StatePool) => number) => () =>
      this.#all.map((pool) => ({ labels: { kind: pool.kind }, value: read(pool) }));
    metrics.gauge(
      "tidemark_client_state_bytes",
      "Estimated memory of the state that clients have created, by kind.",
      each((pool) => pool.usedBytes),
    );
    metrics.gauge(
      "tidemark_client_state_limit_bytes",
      "Limit of each kind of client state. New groups, transactional ids and sessions are rejected from 80 % of it.",
      each((pool) => pool.limitBytes),
    );
    metrics.countersOf(
      "tidemark_client_state_rejections_total",
      "Number of times that new client state was rejected for lack of memory, by kind.",
      each((pool) => pool.rejections),
    );
    metrics.gauge(
      "tidemark_client_state_unloaded_partitions",
      "Coordinator partitions that this broker leads and has not loaded, because their state does not fit in memory.",
      each((pool) => pool.unloaded.size),
    );
  }
}
