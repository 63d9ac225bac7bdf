import { expect, test } from "@jest/globals";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset, offset, type PartitionIndex } from "#base/ids.ts";
import { mergedStatus } from "./mirror-status.ts";

function responseOf(led: { partition: number; leaderEpoch: number; sourceHighWatermark: number }) {
  const ledPartitions = [
    {
      partition: led.partition as PartitionIndex,
      leaderEpoch: led.leaderEpoch as LeaderEpoch,
      sourceHighWatermark: led.sourceHighWatermark as Offset,
      ...{ logStart: offset(0), logEnd: offset(0), highWatermark: offset(0), hasOpenTransaction: false },
      ...{ lagRecords: led.sourceHighWatermark, lagMs: 0, heartbeatAgeMs: 0 },
    },
  ];
  const topic = {
    name: "t",
    topicId: NO_TOPIC_ID,
    partitionCount: 3,
    mirror: "{}",
    copiedConfig: "{}",
    ledPartitions,
    closedEnds: [],
    flushMessages: null,
  };
  return { throttleTimeMs: 0, topics: [topic], promotions: [], authorization: null };
}

test("each partition is reported by its newest leader, and an unknown lag is not zero", () => {
  const responses = [
    responseOf({ partition: 2, leaderEpoch: 1, sourceHighWatermark: 0 }),
    responseOf({ partition: 2, leaderEpoch: 2, sourceHighWatermark: 7 }),
    responseOf({ partition: 0, leaderEpoch: 1, sourceHighWatermark: -1 }),
  ];
  expect(mergedStatus(responses[0]!, responses).topics[0]!.partitions).toMatchObject([
    { partition: 0, lagRecords: null },
    { partition: 2, lagRecords: 7 },
  ]);
});
