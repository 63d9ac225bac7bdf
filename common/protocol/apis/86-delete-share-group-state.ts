import { defineApi } from "../api.ts";
import { attemptStamp } from "../attempt-stamp.ts";
import { array, int16, nullableString, partitionIndex, string, topicId } from "../schema.ts";

/*
 * DeleteShareGroupState (KIP-932): the coordinator of a share group has the state of its partitions forgotten. Between
 * brokers.
 */

const request = {
  groupId: string,
  topics: array({ topicId, partitions: array({ partition: partitionIndex, stamp: attemptStamp }) }),
};

const response = {
  results: array({
    topicId,
    partitions: array({
      partition: partitionIndex,
      errorCode: int16,
      errorMessage: nullableString.default(null),
    }),
  }),
};

export const deleteShareGroupState = defineApi({
  key: 86,
  name: "DeleteShareGroupState",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
