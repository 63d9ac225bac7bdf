import { defineApi } from "../api.ts";
import {
  array,
  int16,
  int32,
  int64,
  int8,
  leaderEpoch,
  nullableString,
  offset,
  partitionIndex,
  string,
  struct,
  topicId,
} from "../schema.ts";

/*
 * ReadShareGroupState (KIP-932): the leader of a partition reads what a share group has done with its records. Between
 * brokers.
 */

/** Neighbouring records in the same state. Both offsets belong to the batch. */
export const stateBatchShape = {
  firstOffset: offset,
  lastOffset: offset,
  /** 0 available, 2 acknowledged, 4 archived. */
  deliveryState: int8,
  deliveryCount: int16,
};

/** Tidemark's own tag: the leader epoch of the last write, or −1. */
export const writerEpoch = leaderEpoch.default(-1).tagged(10_000);

/** Tidemark's own tag: which state a leader has read, and bases its writes on. */
export const stateVersion = struct({ createdMs: int64, snapshotEpoch: int32 }).nullable().default(null).tagged(10_001);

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
      startOffset: offset,
      stateBatches: array(stateBatchShape),
      writerEpoch,
      stateVersion,
    }),
  }),
};

export const readShareGroupState = defineApi({
  key: 84,
  name: "ReadShareGroupState",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
