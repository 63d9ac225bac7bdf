import { defineApi } from "../api.ts";
import type { Draft } from "../schema.ts";
import { array, int16, int32, int64, offset, partitionIndex, string, timestampMs } from "../schema.ts";

/*
 * DescribeProducers (KIP-664): who wrote to a partition with a producer id of late.
 */

const request = {
  topics: array({ name: string, partitionIndexes: array(partitionIndex) }),
};

const response = {
  throttleTimeMs: int32,
  topics: array({
    name: string,
    partitions: array({
      partitionIndex,
      errorCode: int16,
      errorMessage: string.nullable().default(null),
      activeProducers: array({
        producerId: int64,
        producerEpoch: int32,
        lastSequence: int32.default(-1),
        lastTimestamp: timestampMs.default(-1),
        /** Of the last transaction's end; -1 without any. */
        coordinatorEpoch: int32,
        /** -1 without an open transaction. */
        currentTxnStartOffset: offset.default(-1),
      }),
    }),
  }),
};

export type DescribeProducersResponse = Draft<typeof response>;

export const describeProducers = defineApi({
  key: 61,
  name: "DescribeProducers",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
