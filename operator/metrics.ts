import { Counter, Histogram, type Registry } from "prom-client";
import { registerMetrics, scrape } from "#adapters/metrics-registry.ts";
import { Metrics } from "#base/metrics.ts";
import { addControllerMetrics, type MeasuredCluster } from "./cluster-metrics.ts";
import type { ProtectionState } from "./reconcilers/cluster/security/protection-states.ts";
import type { ReconcileMeter } from "./reconcilers/ports.ts";
import { addResourceMetrics, type CachedResources } from "./resource-metrics.ts";
import { addSecurityMetrics } from "./security-metrics.ts";

export const LEASE_NAME = "tidemark-operator";
const TIME_BOUNDS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];
const RESULTS = ["success", "error", "requeue_after"] as const;

type Result = (typeof RESULTS)[number];

/** What the operator's process is asked for when somebody scrapes it. */
export interface MeasuredOperator {
  /** It holds the Lease. */
  isLeader(): boolean;
  clusters(): Promise<readonly MeasuredCluster[]>;
  readonly resources: CachedResources;
  protections(): Iterable<ProtectionState>;
  /** See `MemoryWatch.share`. */
  memoryShare(): number;
  /** Per kind that is watched: how long ago the API server last said anything of it. */
  watchStalenessMs(): Iterable<readonly [kind: string, stalenessMs: number]>;
  /** Per queue: keys that wait to be looked at. */
  queueDepths(): Iterable<readonly [controller: string, depth: number]>;
}

/**
 * Everything that the operator's process shows. What reconcilers, queues and the Lease do goes by the names of
 * controller-runtime, for which dashboards and alerts of operators look.
 */
export class OperatorMetrics implements ReconcileMeter {
  readonly #registry: Registry;
  readonly #operator: MeasuredOperator;
  readonly #controllers = new Set<string>();
  readonly #reconciles: Counter<"controller" | "result">;
  readonly #errors: Counter<"controller">;
  readonly #time: Histogram<"controller">;
  #clusters: readonly MeasuredCluster[] = [];

  /**
   * @param registry  has the metrics of the process, and gets the others
   * @param controllers  are counted from zero on: a first failure is a rise, too
   */
  constructor(
    operator: MeasuredOperator,
    { registry, controllers }: { registry: Registry; controllers: readonly string[] },
  ) {
    this.#registry = registry;
    this.#operator = operator;
    const registers = [registry];
    this.#reconciles = new Counter({
      name: "controller_runtime_reconcile_total",
      help: "Reconciles by result: success, error, requeue_after.",
      labelNames: ["controller", "result"],
      registers,
    });
    this.#errors = new Counter({
      name: "controller_runtime_reconcile_errors_total",
      help: "Reconciles that failed.",
      labelNames: ["controller"],
      registers,
    });
    this.#time = new Histogram({
      name: "controller_runtime_reconcile_time_seconds",
      help: "Duration of a reconcile.",
      labelNames: ["controller"],
      buckets: TIME_BOUNDS_SECONDS,
      registers,
    });
    for (const controller of controllers) this.#countFromZero(controller);
    const metrics = new Metrics();
    addStates(metrics, operator);
    addControllerMetrics(metrics, () => this.#clusters);
    addResourceMetrics(metrics, operator.resources);
    addSecurityMetrics(metrics, () => operator.protections());
    registerMetrics(registry, metrics);
  }

  reconciled(controller: string, { result, tookMs }: { result: Result; tookMs: number }): void {
    this.#countFromZero(controller);
    this.#reconciles.inc({ controller, result });
    if (result === "error") this.#errors.inc({ controller });
    this.#time.observe({ controller }, tookMs / 1000);
  }

  /** All metrics as text. The clusters are looked at once for all of them. */
  async pieces(): Promise<AsyncIterable<string>> {
    this.#clusters = await this.#operator.clusters();
    return scrape(this.#registry);
  }

  #countFromZero(controller: string): void {
    if (this.#controllers.has(controller)) return;
    this.#controllers.add(controller);
    for (const result of RESULTS) this.#reconciles.inc({ controller, result }, 0);
    this.#errors.inc({ controller }, 0);
    this.#time.zero({ controller });
  }
}

/** What is looked at when somebody scrapes. */
function addStates(metrics: Metrics, operator: MeasuredOperator): void {
  metrics.gauge("workqueue_depth", "Objects waiting to be reconciled.", () =>
    Array.from(operator.queueDepths(), ([name, value]) => ({ labels: { name, controller: name }, value })),
  );
  metrics.gauge("leader_election_master_status", "1 while this process holds the named Lease.", () => [
    { labels: { name: LEASE_NAME }, value: operator.isLeader() ? 1 : 0 },
  ]);
  metrics.gauge(
    "tidemark_operator_memory_used_ratio",
    "Used share of the memory limit or of the fullest heap, whichever is higher; the minimum over 20 seconds.",
    () => [{ labels: {}, value: operator.memoryShare() }],
  );
  metrics.gauge("tidemark_watch_staleness_seconds", "Time since the last message from the API server, by kind.", () =>
    Array.from(operator.watchStalenessMs(), ([kind, ageMs]) => ({ labels: { kind }, value: ageMs / 1000 })),
  );
}
