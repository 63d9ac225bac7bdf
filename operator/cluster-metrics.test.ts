import { expect, test } from "@jest/globals";
import { brokerId, controllerEpoch } from "#base/ids.ts";
import { Metrics } from "#base/metrics.ts";
import { prometheusPieces } from "#base/prometheus-text.ts";
import { addControllerMetrics, type MeasuredCluster } from "./cluster-metrics.ts";
import { brokerWith, idOf, overviewWith, partitionWith } from "./reconcilers/testing/fake-controls.ts";

const linesOf = (metrics: Metrics): string[] =>
  [...prometheusPieces(metrics.read())]
    .join("")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));

const partition = (leader: number, isr: number[], moving: number[] = []) =>
  partitionWith({ leader: brokerId(leader), isr: isr.map(brokerId), adding: moving.map(brokerId) });

test("a controller tells of its cluster's brokers and partitions, by the cluster's name", () => {
  const metrics = new Metrics();
  const cluster: MeasuredCluster = {
    cluster: { namespace: "shop", name: "log" },
    lastOverview: overviewWith({
      version: { controllerEpoch: controllerEpoch(3), sequence: 9 },
      uncleanElections: 1,
      brokers: [brokerWith(0), brokerWith(1), brokerWith(2, { isFenced: true })],
      partitions: [partition(0, [0, 1, 2]), partition(1, [1]), partition(-1, []), partition(0, [0, 1], [3])],
      deletions: ["b", "c"].map((name) => ({ topicId: idOf(name), name, waitingFor: [] })),
    }),
    heap: { usedBytes: 5, limitBytes: 8 },
    restarts: { outOfMemory: 2, standstill: 0, bug: 0, requested: 1 },
  };
  addControllerMetrics(metrics, () => [cluster]);
  const of = 'tidemark_namespace="shop",tidemark_cluster="log"';
  expect(linesOf(metrics)).toEqual([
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
    `tidemark_controller_partitions_under_replicated{${of}} 3`,
    `tidemark_controller_partitions_under_min_isr{${of}} 2`,
    `tidemark_controller_partitions_moving{${of}} 1`,
    `tidemark_controller_partitions_damaged{${of}} 0`,
    `tidemark_controller_partitions_without_intact_copy{${of}} 0`,
    `tidemark_controller_deletions{${of}} 2`,
    `tidemark_controller_unclean_elections_total{${of}} 1`,
    `tidemark_controller_heap_bytes{${of}} 5`,
    `tidemark_controller_heap_limit_bytes{${of}} 8`,
    `tidemark_controller_restarts_total{${of},reason="outOfMemory"} 2`,
    `tidemark_controller_restarts_total{${of},reason="standstill"} 0`,
    `tidemark_controller_restarts_total{${of},reason="bug"} 0`,
    `tidemark_controller_restarts_total{${of},reason="requested"} 1`,
  ]);
});
