import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import type { HealingStatus } from "#contract/healing.ts";
import { KEEP_REASONS } from "#contract/removed-copies.ts";
import { balancingLines, healingLines, keptCopyLines } from "./moves-report.ts";

const broker = brokerId(3);
const idle: HealingStatus = { afterMs: 600_000, brokers: [], movingPartitions: 0, queuedPartitions: 0, blocked: [] };
const brokers = [{ broker, replicas: 9, remainingMs: 64_200 }];

test("status omits what a healthy cluster or a controller of 0.2.0 does not report", () => {
  expect([...healingLines(idle), ...healingLines(undefined), ...balancingLines(undefined)]).toEqual([]);
});

test("status shows the countdown and the progress of healing", () => {
  expect(healingLines({ ...idle, brokers, movingPartitions: 1, queuedPartitions: 4 }).slice(1)).toEqual([
    "broker 3 has 9 replicas out of sync; healing is due in 1 min 5 s",
    "healing: copying 1 partition, 4 queued",
  ]);
});

test("status shows the remedy instead of a countdown while healing is off", () => {
  const blocked = [{ reason: "Disabled", partitions: 9, message: "Turn it on." }] as const;
  expect(healingLines({ ...idle, afterMs: null, brokers, blocked }).slice(1)).toEqual([
    "broker 3 has 9 replicas out of sync",
    "healing is blocked (Disabled): Turn it on.",
  ]);
});

test("status shows why a running broker keeps removed replicas", () => {
  const row = { topicId: "id", removed: [3, 4], removing: [], leader: 1, isr: [1], minIsr: 2 };
  const status = {
    brokers: [3, 4].map((id) => ({ id, isFenced: id === 4 })),
    topics: [{ topicId: "id", name: "t" }],
    partitions: [row, row, { ...row, leader: -1 }].map((one, partition) => ({ ...one, partition })),
  };
  expect(keptCopyLines(status as unknown as ControllerStatus).slice(1)).toEqual([
    `broker 3 keeps 2 removed replicas (t-0, …): ${KEEP_REASONS.belowMinIsr}`,
    "broker 3 keeps 1 removed replica (t-2): the partition has no leader",
  ]);
});

test("status shows load, imbalance and hot partitions", () => {
  const rates = { bytesInPerSecond: 1500, bytesOutPerSecond: 0, eventLoopUtilization: 0.256 };
  const lines = balancingLines({
    state: "balanced",
    message: "Balanced.",
    brokers: [{ broker, sizeBytes: 2e6, disk: { totalBytes: 10, usedBytes: 4 }, ...rates }],
    imbalancePercent: { size: 3.4, traffic: 120 },
    remainingPartitions: 0,
    hotPartitions: [{ topic: "t", partition: 1, broker }],
  });
  expect(lines.slice(2)).toEqual([
    "broker 3  2.0 MB  40 %       1.5 kB/s  0 B/s  26 %",
    "imbalance (highest broker above the mean): size 3 %, traffic 120 %",
    "balance: Balanced.",
    "hot partitions: t-1 (broker 3); add partitions or spread the keys",
  ]);
});
