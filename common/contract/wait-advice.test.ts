import { expect, test } from "@jest/globals";
import { brokerId } from "../base/ids.ts";
import type { PartitionRow } from "./rows.ts";
import { advisedPartitionOf, hasRunningReplica, isElectionAdvised } from "./wait-advice.ts";

test.each([
  [[true, true, true], { topic: "a", partition: 0 }],
  [[false, true, true], { topic: "b", partition: 1 }],
  [[false, false, true], { topic: "b", partition: 2 }],
  [[false, false, false], null],
])("an election is advised for one partition that has a running replica: %j", (running, advised) => {
  const offline = ["a", "b", "b"].map((topic, partition) => ({ topic, partition, isElectable: running[partition]! }));
  expect(advisedPartitionOf(offline)).toEqual(advised);
});

test("a running broker that the partition waits for is not a candidate", () => {
  const row = { replicas: [1] } as unknown as PartitionRow;
  expect([hasRunningReplica(row, () => true), hasRunningReplica(row, () => true, row.replicas)]).toEqual([true, false]);
});

test.each([
  ["a crashed broker", true, "EligibleReplicaDown", [1], false],
  ["a broker that a roll has stopped", false, "EligibleReplicaDown", [1], true],
  ["a stopped broker after a loss", true, "ProvenLoss", [1], true],
  ["the logs of running brokers", false, "UncleanShutdown", [], false],
] as const)(
  "while a partition waits for %s, an election is advised: %s",
  (_, isAdvised, reason, awaited, isStopped) => {
    const row = { replicas: [1, 2] } as unknown as PartitionRow;
    const wait = { reason, brokers: awaited.map((id) => brokerId(id)) };
    const brokerOf = (id: number) => ({ isFenced: id === 1, isShuttingDown: id === 1 && isStopped });
    expect(isElectionAdvised(row, wait, brokerOf)).toBe(isAdvised);
  },
);
