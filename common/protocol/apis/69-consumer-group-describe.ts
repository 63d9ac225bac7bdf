import { defineApi } from "../api.ts";
import type { Draft } from "../schema.ts";
import { array, boolean, int8, int16, int32, partitionIndex, string, struct, topicId } from "../schema.ts";

/*
 * ConsumerGroupDescribe: groups of KIP-848 with their members. v1 tells which members speak the classic protocol
 * (KIP-1099).
 */

const request = {
  groupIds: array(string),
  includeAuthorizedOperations: boolean,
};

const assignment = struct({
  topicPartitions: array({
    topicId,
    topicName: string,
    partitions: array(partitionIndex),
  }),
});

const response = {
  throttleTimeMs: int32,
  groups: array({
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    groupId: string,
    groupState: string,
    groupEpoch: int32,
    assignmentEpoch: int32,
    assignorName: string,
    members: array({
      memberId: string,
      instanceId: string.nullable().default(null),
      rackId: string.nullable().default(null),
      memberEpoch: int32,
      clientId: string,
      clientHost: string,
      subscribedTopicNames: array(string),
      subscribedTopicRegex: string.nullable().default(null),
      assignment,
      targetAssignment: assignment,
      /** −1: unknown; 0: classic; 1: consumer. */
      memberType: int8.since(1).default(-1).ignorable(),
    }),
    authorizedOperations: int32.default(-0x8000_0000),
  }),
};

export type ConsumerGroupDescribeResponse = Draft<typeof response>;

export const consumerGroupDescribe = defineApi({
  key: 69,
  name: "ConsumerGroupDescribe",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
