import { expect, test } from "@jest/globals";
import type { BrokerId, LeaderEpoch, Offset } from "#base/ids.ts";
import { partitionRow } from "../../testing/test-broker.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { type PointEntries, selectEntries } from "./point-entries.ts";

const row = partitionRow({ name: "orders", id: 1, leader: 1 }, 0);
const { topicId, partition, leaderEpoch } = row;
const current: PartitionBackup = {
  ...{ topicId, partition, leaderEpoch, logStart: 7 as Offset, endOffset: 7 as Offset },
  ...{ history: null, tail: [], epochs: [] },
};
const earlier: PartitionBackup = { ...current, logStart: 3 as Offset, endOffset: 3 as Offset };

const select = (broker: number, entry: PartitionBackup): PointEntries =>
  selectEntries([row], {
    topics: [{ topicId, name: "orders" }],
    responses: new Map([[broker as BrokerId, { entries: [entry], failures: [] }]]),
    previous: [earlier],
  });

test("an entry counts if it is from the leader, in its leader epoch, and has no gap", () => {
  expect(select(1, current)).toEqual({ partitions: [current], failures: [] });
});

test.each([
  ["PartitionUnavailable", 2, current],
  ["LeaderChanged", 1, { ...current, leaderEpoch: (leaderEpoch - 1) as LeaderEpoch }],
  ["CoverageGap", 1, { ...current, endOffset: 9 as Offset }],
])("otherwise the partition keeps its earlier entry: %s", (reason, broker, entry) => {
  expect(select(broker, entry)).toMatchObject({ partitions: [earlier], failures: [{ reason }] });
});
