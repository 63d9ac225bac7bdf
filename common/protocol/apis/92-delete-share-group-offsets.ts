import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, nullableString, string, topicId } from "../schema.ts";

/* DeleteShareGroupOffsets: forgets what a share group without members has done in topics (KIP-932). */

const request = { groupId: string, topics: array({ topicName: string }) };

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: nullableString.default(null),
  responses: array({
    topicName: string,
    topicId,
    errorCode: int16,
    errorMessage: nullableString.default(null),
  }),
};

export type DeleteShareGroupOffsetsRequest = Infer<typeof request>;
export type DeleteShareGroupOffsetsResponse = Draft<typeof response>;

export const deleteShareGroupOffsets = defineApi({
  key: 92,
  name: "DeleteShareGroupOffsets",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
