import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, int16, int32, partitionIndex, string, struct, topicId } from "../schema.ts";

/*
 * ConsumerGroupHeartbeat: how a member of a group of KIP-848 joins, goes on and leaves. v1 adds subscriptions by
 * regular expression, and has members make their ids themselves (KIP-1082).
 */

const topicPartitions = array({
  topicId,
  partitions: array(partitionIndex),
});

const request = {
  groupId: string,
  memberId: string,
  /** 0: join; −1: leave; −2: a static member leaves and will be back. */
  memberEpoch: int32,
  // Null, and −1, stand for "as in the heartbeat before".
  instanceId: string.nullable().default(null),
  rackId: string.nullable().default(null),
  rebalanceTimeoutMs: int32.default(-1),
  subscribedTopicNames: array(string).nullable().default(null),
  subscribedTopicRegex: string.since(1).nullable(1).default(null),
  serverAssignor: string.nullable().default(null),
  /** What the member owns. */
  topicPartitions: topicPartitions.nullable().default(null),
};

const response = {
  throttleTimeMs: int32,
  errorCode: int16,
  errorMessage: string.nullable().default(null),
  memberId: string.nullable().default(null),
  memberEpoch: int32,
  heartbeatIntervalMs: int32,
  /** Null: as before. */
  assignment: struct({ topicPartitions }).nullable().default(null),
};

export type ConsumerGroupHeartbeatRequest = Infer<typeof request>;
export type ConsumerGroupHeartbeatResponse = Draft<typeof response>;

export const consumerGroupHeartbeat = defineApi({
  key: 68,
  name: "ConsumerGroupHeartbeat",
  versions: { min: 0, max: 1 },
  flexibleFrom: 0,
  request,
  response,
});
