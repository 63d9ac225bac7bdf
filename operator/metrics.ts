import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import { Metrics } from "#base/metrics.ts";
import { prometheusPieces } from "#base/prometheus-text.ts";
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
 * controller-runtime, for which dashboards and alerts of operators look. Those of clusters and their partitions are
 * many, and are sent in pieces.
 */
export class OperatorMetrics implements ReconcileMeter {
  readonly #registry: Registry;
  readonly #ofClusters = new Metrics();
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
    addControllerMetrics(this.#ofClusters, () => this.#clusters);
    addResourceMetrics(this.#ofClusters, operator.resources);
    addSecurityMetrics(this.#ofClusters, () => operator.protections());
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
    addStates(registry, operator);
  }

  reconciled(controller: string, { result, tookMs }: { result: Result; tookMs: number }): void {
    this.#countFromZero(controller);
    this.#reconciles.inc({ controller, result });
    if (result === "error") this.#errors.inc({ controller });
    this.#time.observe({ controller }, tookMs / 1000);
  }

  /** All metrics as text. The clusters are looked at once for all of them. */
  async pieces(): Promise<Iterable<string>> {
    const text = await this.#registry.metrics();
    this.#clusters = await this.#operator.clusters();
    return prometheusPieces(this.#ofClusters.read(), text);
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
function addStates(registry: Registry, operator: MeasuredOperator): void {
  const gauge = <T extends string>(
    about: { name: string; help: string; labelNames: T[] },
    read: () => Iterable<readonly [Record<T, string>, number]>,
  ): void => {
    const collect = function (this: Gauge<T>): void {
      this.reset();
      for (const [labels, value] of read()) this.set(labels, value);
    };
    new Gauge({ ...about, collect, registers: [registry] });
  };
  gauge(
    { name: "workqueue_depth", help: "Objects waiting to be reconciled.", labelNames: ["name", "controller"] },
    function* () {
      for (const [name, depth] of operator.queueDepths()) yield [{ name, controller: name }, depth];
    },
  );
  gauge(
    {
      name: "leader_election_master_status",
      help: "1 while this process holds the named Lease.",
      labelNames: ["name"],
    },
    () => [[{ name: LEASE_NAME }, operator.isLeader() ? 1 : 0]],
  );
  gauge(
    {
      name: "tidemark_operator_memory_used_ratio",
      help: "Used share of the memory limit or of the fullest heap, whichever is higher; the minimum over 20 seconds.",
      labelNames: [],
    },
    () => [[{}, operator.memoryShare()]],
  );
  gauge(
    {
      name: "tidemark_watch_staleness_seconds",
      help: "Time since the last message from the API server, by kind.",
      labelNames: ["kind"],
    },
    function* () {
      for (const [kind, stalenessMs] of operator.watchStalenessMs()) yield [{ kind }, stalenessMs / 1000];
    },
  );
}
