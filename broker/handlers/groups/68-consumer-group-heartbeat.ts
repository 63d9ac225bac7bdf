import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { ConsumerHeartbeat } from "../../groups/consumer/heartbeat.ts";
import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  consumerGroupHeartbeat,
} from "#protocol/apis/68-consumer-group-heartbeat.ts";
import type { BrokerContext } from "../../context/context.ts";
import { onceRead } from "./group-calls.ts";
import { HEARTBEAT_ERRORS, handleHeartbeat } from "./group-heartbeat.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ConsumerGroupHeartbeat: 0–1, at the group's coordinator.
 *
 * Behaviour: responds once the heartbeat's changes are committed to `__consumer_offsets`. UNSUPPORTED_VERSION if the
 * cluster's settings do not allow the `consumer` protocol. A member must be authorized to describe every topic that it
 * names; a regular expression matches only such topics. In v0 the broker assigns the id of a new member.
 */

const CLIENT_MEMBER_ID_SINCE = 1;
const JOIN_EPOCH = 0;

const CONSUMER_ERRORS: ReadonlySet<number> = new Set([
  ...HEARTBEAT_ERRORS,
  kafkaErrors.FENCED_INSTANCE_ID,
  kafkaErrors.UNRELEASED_INSTANCE_ID,
  kafkaErrors.UNSUPPORTED_ASSIGNOR,
  kafkaErrors.INVALID_REGULAR_EXPRESSION,
]);

function heartbeat(
  request: ConsumerGroupHeartbeatRequest,
  call: Call<ConsumerGroupHeartbeatResponse>,
  broker: BrokerContext,
): void {
  const hasOwnId =
    call.header.apiVersion >= CLIENT_MEMBER_ID_SINCE || request.memberId !== "" || request.memberEpoch !== JOIN_EPOCH;
  const identified = { ...request, memberId: hasOwnId ? request.memberId : broker.newMemberId() };
  handleHeartbeat({ broker, call }, identified, {
    isDisabled: !broker.servesConsumerGroups,
    errorCodes: CONSUMER_ERRORS,
    deliver: (partition, respond) =>
      partition.consumerHeartbeat(request.groupId, heartbeatOf(identified, call), respond),
  });
}

const heartbeatOf = (request: ConsumerGroupHeartbeatRequest, call: Call<unknown>): ConsumerHeartbeat => ({
  memberId: request.memberId,
  memberEpoch: request.memberEpoch,
  instanceId: request.instanceId,
  rackId: request.rackId,
  clientId: call.header.clientId ?? "",
  clientHost: call.remoteHost,
  rebalanceTimeoutMs: request.rebalanceTimeoutMs,
  topics: request.subscribedTopicNames,
  topicRegex: request.subscribedTopicRegex,
  sees: (topic) => call.sees("DESCRIBE", "TOPIC", topic),
  assignor: request.serverAssignor,
  owned: request.topicPartitions === null ? null : ownedOf(request.topicPartitions),
});

function ownedOf(topics: NonNullable<ConsumerGroupHeartbeatRequest["topicPartitions"]>): Map<TopicId, Set<number>> {
  const owned = new Map<TopicId, Set<number>>();
  for (const { topicId, partitions } of topics) {
    for (const partition of partitions) owned.set(topicId, (owned.get(topicId) ?? new Set<number>()).add(partition));
  }
  return owned;
}

export const consumerGroupHeartbeatHandler = handler(
  consumerGroupHeartbeat,
  { served: { min: 0, max: 1 } },
  onceRead(({ groupId }) => [groupId], heartbeat),
);
