import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import {
  array,
  int16,
  int32,
  int64,
  leaderEpoch,
  nullableString,
  offset,
  partitionIndex,
  string,
  topicId,
} from "../schema.ts";

/* DescribeShareGroupOffsets: how far share groups are (KIP-932). v1 tells their lag (KIP-1226). */

const request = {
  groups: array({
    groupId: string,
    /** Null: all. */
    topics: array({ topicName: string, partitions: array(partitionIndex) }).nullable(),
  }),
};

const response = {
  throttleTimeMs: int32,
  groups: array({
    groupId: string,
    topics: array({
      topicName: string,
      topicId,
      partitions: array({
        partitionIndex,
        startOffset: offset,
        leaderEpoch,
        lag: int64.since(1).default(-1).ignorable(),
        errorCode: int16,
        errorMessage: nullableString.default(null),
      }),
    }),
    errorCode: int16,
    errorMessage: nullableString.default(null),
  }),
};

export type DescribeShareGroupOffsetsRequest = Infer<typeof request>;
export type DescribeShareGroupOffsetsResponse = Draft<typeof response>;

export const describeShareGroupOffsets = defineApi({
  key: 90,
  name: "DescribeShareGroupOffsets",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
