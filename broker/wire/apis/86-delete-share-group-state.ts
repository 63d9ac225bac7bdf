import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, nullableString, partitionIndex, string, topicId } from "../schema.ts";

/*
 * DeleteShareGroupState (KIP-932): the coordinator of a share group has the state of its partitions forgotten. Between
 * brokers.
 */

const request = {
  groupId: string,
  topics: array({ topicId, partitions: array({ partition: partitionIndex }) }),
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

export type DeleteShareGroupStateRequest = Infer<typeof request>;
export type DeleteShareGroupStateResponse = Draft<typeof response>;

export const deleteShareGroupState = defineApi({
  key: 86,
  name: "DeleteShareGroupState",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
