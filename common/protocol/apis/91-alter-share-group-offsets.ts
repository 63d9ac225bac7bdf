import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, nullableString, offset, partitionIndex, string, topicId } from "../schema.ts";

/* AlterShareGroupOffsets: where a share group without members begins (KIP-932). */

const request = {
  groupId: string,
  topics: array({ topicName: string, partitions: array({ partitionIndex, startOffset: offset }) }),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: nullableString.default(null),
  responses: array({
    topicName: string,
    topicId,
    partitions: array({ partitionIndex, errorCode: int16, errorMessage: nullableString.default(null) }),
  }),
};

export type AlterShareGroupOffsetsRequest = Infer<typeof request>;
export type AlterShareGroupOffsetsResponse = Draft<typeof response>;

export const alterShareGroupOffsets = defineApi({
  key: 91,
  name: "AlterShareGroupOffsets",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
