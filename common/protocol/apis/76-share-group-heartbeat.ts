import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, nullableString, partitionIndex, string, struct, topicId } from "../schema.ts";

/* ShareGroupHeartbeat: members of a share group join, stay and leave (KIP-932). v0 was never stable. */

const request = {
  groupId: string,
  memberId: string,
  /** 0: it joins; −1: it leaves. */
  memberEpoch: int32,
  rackId: nullableString.default(null),
  subscribedTopicNames: array(string).nullable().default(null),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: nullableString.default(null),
  memberId: nullableString.default(null),
  memberEpoch: int32,
  heartbeatIntervalMs: int32,
  /** Null: as before. */
  assignment: struct({ topicPartitions: array({ topicId, partitions: array(partitionIndex) }) })
    .nullable()
    .default(null),
};

export type ShareGroupHeartbeatRequest = Infer<typeof request>;
export type ShareGroupHeartbeatResponse = Draft<typeof response>;

export const shareGroupHeartbeat = defineApi({
  key: 76,
  name: "ShareGroupHeartbeat",
  versions: { min: 1, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
