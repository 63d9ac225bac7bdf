import { defineApi } from "../api.ts";
import { attemptStamp } from "../attempt-stamp.ts";
import { array, int16, int32, nullableString, offset, partitionIndex, string, topicId } from "../schema.ts";

/*
 * InitializeShareGroupState (KIP-932): the coordinator of a share group has the state of its partitions begun. Between
 * brokers.
 */

const request = {
  groupId: string,
  topics: array({
    topicId,
    partitions: array({
      partition: partitionIndex,
      stateEpoch: int32,
      /** −1: the partition's leader decides where the group begins. */
      startOffset: offset,
      stamp: attemptStamp,
    }),
  }),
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

export const initializeShareGroupState = defineApi({
  key: 83,
  name: "InitializeShareGroupState",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
