import { expect, test } from "@jest/globals";
import { Registry } from "prom-client";
import { registerMetrics } from "#adapters/metrics-registry.ts";
import { brokerId, controllerEpoch, leaderEpoch } from "#base/ids.ts";
import { Metrics } from "#base/metrics.ts";
import { addControllerMetrics, type MeasuredCluster } from "./cluster-metrics.ts";
import { brokerWith, idOf, overviewWith, partitionWith, topicWith } from "./reconcilers/testing/fake-controls.ts";

async function linesOf(metrics: Metrics): Promise<string[]> {
  const registry = new Registry();
  registerMetrics(registry, metrics);
  return (await registry.metrics()).split("\n").filter((line) => line !== "" && !line.startsWith("#"));
}

const partition = (leader: number, isr: number[], moving: number[] = []) =>
  partitionWith({ leader: brokerId(leader), isr: isr.map(brokerId), adding: moving.map(brokerId) });

test("a controller tells of its cluster's brokers and partitions, by the cluster's name", async () => {
  const metrics = new Metrics();
  const cluster: MeasuredCluster = {
    cluster: { namespace: "shop", name: "log" },
    lastOverview: overviewWith({
      version: { controllerEpoch: controllerEpoch(3), sequence: 9 },
      uncleanElections: 1,
      topics: [
        topicWith({
          owner: {
            namespace: "shop",
            name: "orders",
            uid: "1",
            deletionPolicy: "Retain",
            pendingDeletion: { sinceMs: 1, deadlineMs: 86_400_001 },
          },
        }),
      ],
      brokers: [brokerWith(0), brokerWith(1), brokerWith(2, { isFenced: true })],
      partitions: [
        {
          ...partition(0, [0, 1, 2]),
          lossCheck: { leaderEpoch: leaderEpoch(0), result: "none", controllerEpoch: controllerEpoch(3) },
        },
        partition(1, [1]),
        partition(-1, []),
        partition(0, [0, 1], [2]),
      ],
      deletions: ["b", "c"].map((name) => ({ topicId: idOf(name), name, waitingFor: [] })),
    }),
    heap: { usedBytes: 5, limitBytes: 8 },
    restarts: { outOfMemory: 2, standstill: 0, bug: 0, requested: 1 },
  };
  addControllerMetrics(metrics, () => [cluster]);
  const of = 'tidemark_namespace="shop",tidemark_cluster="log"';
  expect(await linesOf(metrics)).toEqual([
    `tidemark_controller_condition{${of},condition="starting"} 0`,
    `tidemark_controller_condition{${of},condition="active"} 1`,
    `tidemark_controller_condition{${of},condition="storeUnreachable"} 0`,
    `tidemark_controller_condition{${of},condition="blocked"} 0`,
    `tidemark_controller_condition{${of},condition="recovering"} 0`,
    `tidemark_controller_condition{${of},condition="ended"} 0`,
    `tidemark_controller_epoch{${of}} 3`,
    `tidemark_controller_brokers{${of},state="alive"} 2`,
    `tidemark_controller_brokers{${of},state="fenced"} 1`,
    `tidemark_controller_topics{${of}} 1`,
    `tidemark_controller_partitions{${of}} 4`,
    `tidemark_controller_partitions_offline{${of}} 1`,
    `tidemark_controller_partitions_under_replicated{${of}} 2`,
    `tidemark_controller_partitions_under_min_isr{${of}} 2`,
    `tidemark_controller_partitions_moving{${of}} 1`,
    `tidemark_controller_partitions_sharing_node{${of}} 0`,
    `tidemark_controller_partitions_damaged{${of}} 0`,
    `tidemark_controller_partitions_without_intact_copy{${of}} 0`,
    `tidemark_controller_pending_topic_deletions{${of}} 1`,
    `tidemark_controller_deletions{${of}} 2`,
    `tidemark_controller_pending_deletion_partitions{${of},topic="orders",delay="default"} 1`,
    `tidemark_controller_unclean_elections_total{${of}} 1`,
    `tidemark_controller_rejected_elections_total{${of}} 0`,
    `tidemark_controller_partitions_elected_uncleanly{${of},loss="pending"} 0`,
    `tidemark_controller_partitions_elected_uncleanly{${of},loss="possible"} 0`,
    `tidemark_controller_partitions_elected_uncleanly{${of},loss="none"} 1`,
    `tidemark_controller_heap_bytes{${of}} 5`,
    `tidemark_controller_heap_limit_bytes{${of}} 8`,
    `tidemark_controller_restarts_total{${of},reason="outOfMemory"} 2`,
    `tidemark_controller_restarts_total{${of},reason="standstill"} 0`,
    `tidemark_controller_restarts_total{${of},reason="bug"} 0`,
    `tidemark_controller_restarts_total{${of},reason="requested"} 1`,
  ]);
});

test("an active controller exposes healing, balance and moves by cause", async () => {
  const [metrics, broker] = [new Metrics(), brokerId(2)];
  const rates = { bytesInPerSecond: 10, bytesOutPerSecond: 20, eventLoopUtilization: 0.5 };
  const lastOverview: MeasuredCluster["lastOverview"] = {
    ...overviewWith({}),
    startedMoves: { healing: 7, drain: 0, rebalance: 0, load: 0, diskUsage: 0 },
    healing: {
      afterMs: 600_000,
      brokers: [{ broker, replicas: 9, remainingMs: 1500 }],
      movingPartitions: 2,
      queuedPartitions: 3,
      blocked: [{ reason: "NoLeader", partitions: 4, message: "" }],
    },
    balancing: {
      state: "moving",
      message: "",
      brokers: [{ broker, sizeBytes: 1, disk: null, ...rates }],
      imbalancePercent: { size: 25, traffic: 50 },
      remainingPartitions: 5,
      hotPartitions: [{ topic: "t", partition: 0, broker }],
    },
  };
  const restarts = { outOfMemory: 0, standstill: 0, bug: 0, requested: 0 };
  addControllerMetrics(metrics, () => [{ cluster: { namespace: "a", name: "b" }, lastOverview, heap: null, restarts }]);
  const shared = /^tidemark_controller_|tidemark_namespace="a",tidemark_cluster="b",?/g;
  expect((await linesOf(metrics)).map((line) => line.replaceAll(shared, ""))).toEqual(
    expect.arrayContaining([
      'moves_total{cause="healing"} 7',
      'healing_wait_seconds{broker="2"} 1.5',
      'healing_partitions{state="moving"} 2',
      'healing_partitions{state="queued"} 3',
      'healing_blocked_partitions{reason="NoLeader"} 4',
      'balancing_state{state="moving"} 1',
      "balancing_remaining_partitions{} 5",
      'imbalance_ratio{resource="size"} 0.25',
      'broker_traffic_bytes_per_second{broker="2"} 30',
      "hot_partitions{} 1",
    ]),
  );
});
