import { defineApi } from "../api.ts";
import {
  array,
  int16,
  int32,
  leaderEpoch,
  nullableString,
  offset,
  partitionIndex,
  string,
  topicId,
} from "../schema.ts";

/*
 * ReadShareGroupStateSummary (KIP-932): the coordinator of a share group asks how far the group is. v1 says how many
 * records have ended behind the start (KIP-1226). Between brokers.
 */

const request = {
  groupId: string,
  topics: array({ topicId, partitions: array({ partition: partitionIndex, leaderEpoch }) }),
};

const response = {
  results: array({
    topicId,
    partitions: array({
      partition: partitionIndex,
      errorCode: int16,
      errorMessage: nullableString.default(null),
      stateEpoch: int32,
      leaderEpoch,
      startOffset: offset,
      deliveryCompleteCount: int32.since(1).default(-1).ignorable(),
    }),
  }),
};

export const readShareGroupStateSummary = defineApi({
  key: 87,
  name: "ReadShareGroupStateSummary",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
