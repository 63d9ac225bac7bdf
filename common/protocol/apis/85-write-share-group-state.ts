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
import { stateBatchShape, stateVersion } from "./84-read-share-group-state.ts";

/*
 * WriteShareGroupState (KIP-932): the leader of a partition writes what a share group has done with its records. v1
 * says how many of them have ended (KIP-1226). Between brokers.
 */

const request = {
  groupId: string,
  topics: array({
    topicId,
    partitions: array({
      partition: partitionIndex,
      stateEpoch: int32,
      leaderEpoch,
      /** −1: it stays as it is. */
      startOffset: offset,
      deliveryCompleteCount: int32.since(1).default(-1).ignorable(),
      stateBatches: array(stateBatchShape),
      stateVersion,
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

export const writeShareGroupState = defineApi({
  key: 85,
  name: "WriteShareGroupState",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
