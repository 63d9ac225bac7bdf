import { type LeaderEpoch, NO_OFFSET } from "#base/ids.ts";
import {
  type OffsetForLeaderEpochRequest,
  type OffsetForLeaderEpochResponse,
  offsetForLeaderEpoch,
} from "#protocol/apis/23-offset-for-leader-epoch.ts";
import { handler } from "../handler.ts";
import { findLeader, type Purpose, topicByNameFor } from "../shared/leaders.ts";

/*
 * OffsetForLeaderEpoch: 2–4.
 *
 * Behaviour: answers the offset at which a leader epoch ends in the leader's log (KIP-101, KIP-320). After an election
 * a consumer finds out by it whether the log still has the records that it has read. The latest epoch ends at the log
 * end. For an epoch without records, the answer is the largest earlier epoch and its end. Later epochs have (−1, −1).
 */

type Partition = OffsetForLeaderEpochRequest["topics"][number]["partitions"][number];
type PartitionAnswer = OffsetForLeaderEpochResponse["topics"][number]["partitions"][number];

function answerOne(purpose: Purpose, topic: string, asked: Partition): PartitionAnswer {
  const { broker } = purpose;
  const { partition, currentLeaderEpoch } = asked;
  const found = findLeader(broker, topicByNameFor(purpose, topic), { partition, leaderEpoch: currentLeaderEpoch });
  if (found.kind === "refused") {
    return { errorCode: found.errorCode, partition, leaderEpoch: -1 as LeaderEpoch, endOffset: NO_OFFSET };
  }
  const end = found.replica.log.endOffsetFor(asked.leaderEpoch);
  return { errorCode: 0, partition, leaderEpoch: end.epoch, endOffset: end.endOffset };
}

export const offsetForLeaderEpochHandler = handler(
  offsetForLeaderEpoch,
  { served: { min: 2, max: 4 } },
  ({ topics }, call, broker) =>
    call.answer({
      throttleTimeMs: 0,
      topics: topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map((asked) => answerOne({ broker, call, operation: "DESCRIBE" }, topic, asked)),
      })),
    }),
);
