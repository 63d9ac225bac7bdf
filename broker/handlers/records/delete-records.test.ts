import { describe, expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";

const at = (partitionIndex: number, offset: number) => ({
  partitionIndex: partitionIndex as PartitionIndex,
  offset: offset as Offset,
});

describe("DeleteRecords", () => {
  test.each([0, 1, 2])("answers each partition with where it begins now, or why not (v%i)", async (version) => {
    const broker = new TestBroker();
    const [first, second] = broker.addTopic({ name: "t", id: 1, partitions: 2 });
    broker.addTopic({ name: OFFSETS_TOPIC, id: 2 });
    first!.highWatermark = 10 as Offset;
    second!.highWatermark = 5 as Offset;
    const topics = [
      { name: "t", partitions: [at(0, 7), at(1, -1), at(1, 6), at(2, 1)] },
      { name: OFFSETS_TOPIC, partitions: [at(0, 0)] },
      { name: "none", partitions: [at(0, 0)] },
    ];
    const answer = await broker.connect().request(deleteRecords, version, { topics, timeoutMs: 100 });
    const told = answer.topics.map(({ partitions }) => partitions.map((one) => [one.lowWatermark, one.errorCode]));
    expect(told).toEqual([
      [
        [7, 0],
        [5, 0],
        [-1, 1],
        [-1, 3],
      ],
      [[-1, 17]],
      [[-1, 3]],
    ]);
    expect([first!.logStart, second!.logStart]).toEqual([7, 5]);
  });

  test("empties no topic that is to keep the last record of each key", async () => {
    const broker = new TestBroker();
    const [state] = broker.addTopic({ name: "state", id: 1, config: { "cleanup.policy": "compact" } });
    const [both] = broker.addTopic({ name: "both", id: 2, config: { "cleanup.policy": "compact,delete" } });
    const [neither] = broker.addTopic({ name: "neither", id: 3, config: { "cleanup.policy": "" } });
    for (const replica of [state, both, neither]) replica!.highWatermark = 10 as Offset;
    const topics = [
      { name: "state", partitions: [at(0, -1)] },
      { name: "both", partitions: [at(0, -1)] },
      { name: "neither", partitions: [at(0, -1)] },
    ];
    const answer = await broker.connect().request(deleteRecords, 2, { topics, timeoutMs: 100 });
    expect(answer.topics.map(({ partitions }) => partitions[0]?.errorCode)).toEqual([44, 0, 0]);
    expect([state!.logStart, both!.logStart, neither!.logStart]).toEqual([0, 10, 10]);
  });

  test("goes to the leader", async () => {
    const broker = new TestBroker();
    const [replica] = broker.addTopic({ name: "t", id: 1 });
    replica!.role = "follower";
    const topics = [{ name: "t", partitions: [at(0, 0)] }];
    const answer = await broker.connect().request(deleteRecords, 2, { topics, timeoutMs: 100 });
    expect(answer.topics[0]?.partitions[0]?.errorCode).toBe(6);
  });
});
