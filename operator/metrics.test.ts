import { expect, test } from "@jest/globals";
import { Registry } from "prom-client";
import { type MeasuredOperator, OperatorMetrics } from "./metrics.ts";
import { overviewWith } from "./reconcilers/testing/fake-controls.ts";

const STANDBY: MeasuredOperator = {
  isLeader: () => false,
  clusters: async () => [],
  resources: () => [],
  protections: () => [],
  memoryShare: () => 0,
  watchStalenessMs: () => [],
  queueDepths: () => [],
};

/** Samples as they are scraped, of names that begin so. */
const samplesOf = async (metrics: OperatorMetrics, prefix: string): Promise<string[]> =>
  (await Array.fromAsync(await metrics.pieces()))
    .join("")
    .split("\n")
    .filter((line) => line.startsWith(prefix));

test("reconciles are counted from zero on, by controller and result, and failures by themselves too", async () => {
  const metrics = new OperatorMetrics(STANDBY, { registry: new Registry(), controllers: ["cluster"] });
  const errors = 'controller_runtime_reconcile_errors_total{controller="cluster"}';
  expect(await samplesOf(metrics, errors)).toEqual([`${errors} 0`]);
  metrics.reconciled("cluster", { result: "success", tookMs: 20 });
  metrics.reconciled("cluster", { result: "error", tookMs: 2000 });
  metrics.reconciled("cluster", { result: "error", tookMs: 90_000 });
  metrics.reconciled("another", { result: "requeue_after", tookMs: 1 });
  expect(await samplesOf(metrics, errors)).toEqual([`${errors} 2`]);
  const total = (controller: string, result: string): string =>
    `controller_runtime_reconcile_total{controller="${controller}",result="${result}"}`;
  expect(await samplesOf(metrics, "controller_runtime_reconcile_total")).toEqual([
    `${total("cluster", "success")} 1`,
    `${total("cluster", "error")} 2`,
    `${total("cluster", "requeue_after")} 0`,
    `${total("another", "success")} 0`,
    `${total("another", "error")} 0`,
    `${total("another", "requeue_after")} 1`,
  ]);
  const time = "controller_runtime_reconcile_time_seconds";
  expect(await samplesOf(metrics, `${time}_sum{controller="cluster"}`)).toEqual([
    `${time}_sum{controller="cluster"} 92.02`,
  ]);
  expect((await samplesOf(metrics, `${time}_bucket{le="60",controller="cluster"}`))[0]).toMatch(/ 2$/);
});

test("a standby shows the Lease as another's, and neither queues nor watches", async () => {
  const metrics = new OperatorMetrics(STANDBY, { registry: new Registry(), controllers: ["cluster"] });
  expect(await samplesOf(metrics, "leader_election_")).toEqual([
    'leader_election_master_status{name="tidemark-operator"} 0',
  ]);
  expect(await samplesOf(metrics, "workqueue_depth")).toEqual([]);
  expect(await samplesOf(metrics, "tidemark_watch_staleness_seconds")).toEqual([]);
});

test("the holder shows queues, watches and its clusters, which a scrape looks at once", async () => {
  let looks = 0;
  const restarts = { outOfMemory: 0, standstill: 0, bug: 0, requested: 0 };
  const cluster = { cluster: { namespace: "shop", name: "log" }, lastOverview: overviewWith({}), heap: null, restarts };
  const metrics = new OperatorMetrics(
    {
      resources: () => [],
      protections: () => [],
      isLeader: () => true,
      memoryShare: () => 0.25,
      clusters: async () => {
        looks += 1;
        return [cluster];
      },
      watchStalenessMs: () => [["Topic", 1500]],
      queueDepths: () => [["topic", 4]],
    },
    { registry: new Registry(), controllers: [] },
  );
  expect(await samplesOf(metrics, "tidemark_controller_epoch")).toEqual([
    'tidemark_controller_epoch{tidemark_namespace="shop",tidemark_cluster="log"} 1',
  ]);
  expect(looks).toBe(1);
  expect(await samplesOf(metrics, "tidemark_operator_memory")).toEqual(["tidemark_operator_memory_used_ratio 0.25"]);
  expect(await samplesOf(metrics, "workqueue_depth")).toEqual(['workqueue_depth{name="topic",controller="topic"} 4']);
  expect(await samplesOf(metrics, "tidemark_watch_staleness_seconds")).toEqual([
    'tidemark_watch_staleness_seconds{kind="Topic"} 1.5',
  ]);
  expect((await samplesOf(metrics, "leader_election_"))[0]).toMatch(/ 1$/);
});
