import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { dependsOn, isAtRisk } from "./partition-health.ts";

test.each([
  [[1], false],
  [[1, 2], true],
])("with the uncompared followers %j, a roll or drain waits for the leader: %s", (uncompared, waits) => {
  const lists = { replicas: [0, 1, 2], isr: [0, 1, 2], adding: [], removing: [], uncompared };
  const row = { ...lists, leader: 0, minIsr: 2 } as unknown as PartitionRow;
  expect([dependsOn(row, brokerId(0)), isAtRisk(row)]).toEqual([waits, waits]);
});
