import { expect, test } from "@jest/globals";
import type { GroupDetail, GroupPartition, PartitionCondition } from "../../api/groups.ts";
import { explainLag } from "../../api/lag-explanation.ts";
import { lagCauseOf } from "./lag-cause.ts";

const partitionIn = (condition: PartitionCondition, fields: Partial<GroupPartition> = {}): GroupPartition => ({
  topic: "orders",
  partition: 0,
  condition,
  committed: "10",
  start: "0",
  end: "12400",
  lagRecords: 12_390,
  next: { offset: "10", timestampMs: 5000 },
  wait: { sinceMs: 7000, isExact: true },
  members: [0],
  ...fields,
});

type Fields = Partial<GroupDetail> & { hasStandaloneConsumers?: boolean; trend?: number };

function sentenceOf(partitions: readonly GroupPartition[], { trend, ...fields }: Fields = {}): string {
  const group = {
    ...{ id: "billing", type: "classic" as const, state: "Stable", protocolType: "consumer", assignor: "range" },
    ...{
      atMs: 125_000,
      lagRecords: 12_390,
      isLagPartial: false,
      lagMs: 120_000,
      memberCount: 1,
      members: [],
      partitions,
    },
    ...{ blocker: null, unreadableTopic: null, mayReset: true, mayDelete: true, hasStandaloneConsumers: false },
    uncommitted: { partitionCount: 0, records: { value: 0, isPartial: false } },
    deadLetterTopic: null,
    ...fields,
  };
  const context = { trend: trend ?? null, timeText: (atMs: number) => `T${atMs}` };
  return explainLag({ ...group, ...lagCauseOf(group) }, context).sentence;
}

const BEHIND = "about 12,400 records and 2 min behind";
const lagging = [partitionIn("lagging")];

test.each<[Fields, string]>([
  [{ memberCount: 0 }, `The group has no members, and is ${BEHIND}.`],
  [{ memberCount: 0, hasStandaloneConsumers: true }, `The group is ${BEHIND}.`],
  [{ state: "Reconciling" }, `The group is rebalancing, and is ${BEHIND}.`],
  [{ trend: 50 }, `The group is falling behind by 50 records a second, and is ${BEHIND}.`],
  [{ trend: -100 }, `The group is ${BEHIND}, and is catching up: about 2 min 3 s to go.`],
  [{ trend: 1 }, `The group is ${BEHIND}.`],
  [{ trend: 50, lagMs: 3000 }, "The group is keeping up: it is about 12,400 records and 3 s behind."],
])("a lagging group with %j", (fields, sentence) => {
  expect(sentenceOf(lagging, fields)).toBe(sentence);
});

test("of several stuck partitions, the one with the oldest record is named", () => {
  const older = partitionIn("stuck", { partition: 2, next: { offset: "77", timestampMs: 1000 } });
  expect(sentenceOf([...lagging, partitionIn("stuck", { partition: 1 }), older])).toBe(
    "Partition orders-2 has been stuck at offset 77 since T7000; the same goes for 1 other partition.",
  );
});

test("a blocking transaction is named if the viewer can see it", () => {
  const blocker = { transactionalId: "checkout", startMs: 65_000 };
  expect([sentenceOf([partitionIn("blocked")]), sentenceOf([partitionIn("blocked")], { blocker })]).toEqual([
    "Partition orders-0 is blocked at offset 10 by an open transaction.",
    "Partition orders-0 is blocked at offset 10 by the open transaction of checkout, started 1 min ago.",
  ]);
});

test("lost records come before every other cause", () => {
  expect(sentenceOf([...lagging, partitionIn("out-of-range", { start: "510" })], { memberCount: 0 })).toBe(
    "The committed offset 10 of orders-0 is out of range: about 500 records were deleted unread, " +
      "and the log starts at 510.",
  );
});

test("an offline partition and one without a member are named", () => {
  expect(sentenceOf([...lagging, partitionIn("unavailable", { partition: 1 })])).toContain("orders-1 has no leader");
  expect(sentenceOf([partitionIn("lagging", { members: [] })])).toContain("orders-0 lags because it is assigned to no");
});

test("a group without members is no alarm if only markers are left", () => {
  expect(sentenceOf([partitionIn("markers-only")], { memberCount: 0 })).toMatch(/^The group has consumed every record/);
});

test("a group of Kafka Connect workers has no lag to explain", () => {
  expect(sentenceOf([], { protocolType: "connect" })).toBe(
    "The group uses the protocol “connect”, and has no offsets.",
  );
});
