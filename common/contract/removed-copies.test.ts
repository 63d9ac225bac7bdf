import { expect, test } from "@jest/globals";
import { type KeepReason, keepReasonOf, type RemovedCopy, UNEXAMINED_COPY } from "./removed-copies.ts";
import type { PartitionRow } from "./rows.ts";

const healthy = { replicas: [1, 2], removing: [], removed: [3], leader: 1, isr: [1, 2], elr: [], lost: [], minIsr: 2 };
const offline = { leader: -1, isr: [] };

test.each<[string, object, Partial<RemovedCopy>, KeepReason | null]>([
  ["is kept until it is compared", {}, {}, "comparisonDue"],
  ["is deleted once it is compared", {}, { isCompared: true }, null],
  ["is kept without a leader", offline, { isCompared: true }, "offline"],
  ["is kept below min ISR", { isr: [1] }, { isCompared: true }, "belowMinIsr"],
  ["is kept until the replicas have synced", { awaitsSync: true }, { isCompared: true }, "unsynced"],
  ["is deleted at once if it is empty", offline, { isEmpty: true }, null],
])("a removed copy %s", (_, row, copy, reason) => {
  expect(keepReasonOf({ ...healthy, ...row } as unknown as PartitionRow, { ...UNEXAMINED_COPY, ...copy })).toBe(reason);
});
