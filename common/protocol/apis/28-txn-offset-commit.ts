import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, int64, leaderEpoch, offset, partitionIndex, string, topicId } from "../schema.ts";

/*
 * TxnOffsetCommit: offsets that count once the producer's transaction is committed. v2 carries the leader epoch of the
 * record consumed; v3 is flexible and names the member (KIP-447); v4 can say TRANSACTION_ABORTABLE; v5 adds the group
 * to the transaction by itself (KIP-890); v6 names topics by their ids (KIP-1319).
 */

const request = {
  transactionalId: string,
  groupId: string,
  producerId: int64,
  producerEpoch: int16,
  generationIdOrMemberEpoch: int32.since(3).default(-1),
  memberId: string.since(3),
  groupInstanceId: string.since(3).nullable(3).default(null),
  topics: array({
    name: string.until(5).ignorable(),
    topicId: topicId.since(6).ignorable(),
    partitions: array({
      partitionIndex,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch.since(2).default(-1).ignorable(),
      committedMetadata: string.nullable(),
    }),
  }),
};

const response = {
  throttleTimeMs: int32,
  topics: array({
    name: string.until(5).ignorable(),
    topicId: topicId.since(6).ignorable(),
    partitions: array({ partitionIndex, errorCode: int16 }),
  }),
};

export type TxnOffsetCommitRequest = Infer<typeof request>;
export type TxnOffsetCommitResponse = Draft<typeof response>;

export const txnOffsetCommit = defineApi({
  key: 28,
  name: "TxnOffsetCommit",
  versions: { min: 0, max: 6 },
  flexibleFrom: 3,
  request,
  response,
});
