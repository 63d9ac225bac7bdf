import { expect, test } from "@jest/globals";
import type { PartitionRow } from "./rows.ts";
import { electionScopeOf, hasRunningReplica } from "./wait-advice.ts";

test.each([
  [[true, true, true], {}],
  [[false, true, true], { topic: "b" }],
  [[false, false, true], { topic: "b", partition: 2 }],
  [[false, false, false], null],
])("an election is advised only for partitions with a running replica: %j", (running, scope) => {
  const offline = ["a", "b", "b"].map((topic, partition) => ({ topic, partition, isElectable: running[partition]! }));
  expect(electionScopeOf(offline)).toEqual(scope);
});

test("a running broker that the partition waits for is not a candidate", () => {
  const row = { replicas: [1] } as unknown as PartitionRow;
  expect([hasRunningReplica(row, () => true), hasRunningReplica(row, () => true, row.replicas)]).toEqual([true, false]);
});
