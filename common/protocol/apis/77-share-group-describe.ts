import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int16, int32, nullableString, partitionIndex, string, struct, topicId } from "../schema.ts";

/* ShareGroupDescribe: members of share groups, and what they read (KIP-932). v0 was never stable. */

const request = { groupIds: array(string), includeAuthorizedOperations: boolean };

const member = {
  memberId: string,
  rackId: nullableString.default(null),
  memberEpoch: int32,
  clientId: string,
  clientHost: string,
  subscribedTopicNames: array(string),
  assignment: struct({
    topicPartitions: array({ topicId, topicName: string, partitions: array(partitionIndex) }),
  }),
};

const response = {
  throttleTimeMs: int32,
  groups: array({
    errorCode: int16,
    errorMessage: nullableString.default(null),
    groupId: string,
    groupState: string,
    groupEpoch: int32,
    assignmentEpoch: int32,
    assignorName: string,
    members: array(member),
    authorizedOperations: int32.default(-2_147_483_648),
  }),
};

export type ShareGroupDescribeRequest = Infer<typeof request>;
export type ShareGroupDescribeResponse = Draft<typeof response>;

export const shareGroupDescribe = defineApi({
  key: 77,
  name: "ShareGroupDescribe",
  versions: { min: 1, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
