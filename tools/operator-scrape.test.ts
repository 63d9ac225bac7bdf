import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { DEFAULT_BACKUP_SETTINGS } from "#contract/backup.ts";
import { processMetrics } from "#adapters/process-metrics.ts";
import { OperatorMetrics } from "../operator/metrics.ts";
import { OperatorPages } from "../operator/pages.ts";
import { protectionStates } from "../operator/reconcilers/cluster/security/protection-states.ts";
import { CONTROLLERS } from "../operator/reconcilers/start.ts";
import { brokerWith, SLOW_DISK } from "../operator/reconcilers/testing/fake-controls.ts";
import { topicObject, World } from "../operator/reconcilers/testing/world.ts";
import { dashboards, queriesOf } from "./dashboards/all.ts";
import { knownMetrics, seriesOf } from "./generate/registry.ts";
import { metricsIn, readRules } from "./rules/rule-file.ts";

const world: World = new World([], { reconciled: (controller, outcome) => metrics.reconciled(controller, outcome) });
const metrics = new OperatorMetrics(
  {
    isLeader: () => true,
    clusters: async () => [
      {
        cluster: world.control.cluster,
        lastOverview: await world.control.overview(),
        lastTenants: (await world.control.read("tenants"))?.tenants ?? [],
        heap: { usedBytes: 1, limitBytes: 2 },
        restarts: { outOfMemory: 0, standstill: 0, bug: 0, requested: 0 },
      },
    ],
    resources: (kind) => world.caches.resources(kind),
    protections: () => protectionStates(world.caches),
    memoryShare: () => 0.5,
    watchStalenessMs: () => world.caches.stalenessMs(),
    queueDepths: () => world.reconcilers.queueDepths(),
  },
  { registry: processMetrics(), controllers: CONTROLLERS },
);
const pages = new OperatorPages({
  host: { pageAt: () => ({ status: 404, body: null }) },
  election: { holder: "10.0.0.1:8080" },
  metrics,
  readiness: () => ({ isReady: true, unreadable: [] }),
});
const server = createServer((request, response) => pages.answer(request, response));

afterAll(async () => {
  server.close();
  await world.reconcilers.stop();
});

test("a scrape of the operator has every metric of its own that an alert or a panel names", async () => {
  // Only a Cluster with backup, a stalled resource and a tenant with limits have their series.
  const limits = [{ maxPartitions: 5, maxStorage: "1Gi", totalQuotas: { producerByteRate: 1, consumerByteRate: 1 } }];
  await world.start({
    objectStore: { bucket: "history", credentials: { secretName: "s3" } },
    backup: {},
    allowedNamespaces: { from: "All", limits },
  });
  const clusterRef = { name: "shop", namespace: "apps" };
  world.kubernetes.put(topicObject({ clusterRef }, { namespace: "team", name: "team.orders" }));
  const storage = { usedBytes: 1, bytesInPerSecond: 0, bytesOutPerSecond: 0, verdict: "ok" } as const;
  world.control.tenantFacts = { tenantStorage: () => new Map([["team", storage]]) };
  const waiting = { reason: "WaitingForBrokers", message: "broker 1 does not support backup" };
  world.control.set({ backup: { settings: DEFAULT_BACKUP_SETTINGS, conflict: null, progress: null, waiting } });
  // The same holds for a broker that is down, demoted or suspect, for reported load, and for a mirror.
  const broker = brokerId(1);
  world.control.set({
    brokers: [brokerWith(0), brokerWith(1), brokerWith(2, { demotion: SLOW_DISK })],
    suspects: [{ broker, reason: "Pauses", waitMs: 900, peers: [], obstacle: "OtherBrokerDemoted" }],
    mirrorReport: { isCurrent: true, issueCounts: {} },
    startedMoves: { healing: 0, drain: 0, rebalance: 0, load: 0, diskUsage: 0 },
    healing: {
      afterMs: 1000,
      brokers: [{ broker, replicas: 1, remainingMs: 0 }],
      movingPartitions: 0,
      queuedPartitions: 0,
      blocked: [{ reason: "NoSpareBroker", partitions: 1, message: "Add a broker." }],
    },
    balancing: {
      state: "disabled",
      message: "continuous balancing is disabled",
      brokers: [
        { broker, sizeBytes: 0, disk: null, bytesInPerSecond: 0, bytesOutPerSecond: 0, eventLoopUtilization: 0 },
      ],
      imbalancePercent: { size: 0, traffic: 0 },
      remainingPartitions: 0,
      hotPartitions: [],
    },
  });
  world.kubernetes.put(topicObject({ config: { "retention.ms": "soon" } }));
  // A topic awaits its deletion.
  world.kubernetes.put(topicObject({}, { name: "pruned" }));
  await world.pass();
  world.kubernetes.remove({ kind: "Topic", namespace: "apps", name: "pruned" });
  await world.pass(5000);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const response = await fetch(`http://127.0.0.1:${port}/metrics`);
  expect([response.status, response.headers.get("content-type")]).toEqual([
    200,
    "text/plain; version=0.0.4; charset=utf-8",
  ]);
  const scraped = new Set((await response.text()).split("\n").map((line) => /^\w+/.exec(line)?.[0]));
  const queries = [
    ...readRules().map(({ expr }) => expr),
    ...Object.values(dashboards).flatMap((dashboard) => queriesOf(dashboard).map(({ query }) => query)),
  ];
  const named = new Set(queries.flatMap((query) => metricsIn(query)));
  // What Prometheus itself adds, and what brokers alone show.
  const ofOthers = new Set(["up", ...knownMetrics().flatMap((one) => (one.from === "broker" ? seriesOf(one) : []))]);
  const ofOperator = [...named].filter((name) => !ofOthers.has(name));
  expect(ofOperator.length).toBeGreaterThan(10);
  expect(ofOperator.filter((name) => !scraped.has(name))).toEqual([]);
});
