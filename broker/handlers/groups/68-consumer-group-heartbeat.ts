import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { ConsumerHeartbeat, HeartbeatAnswer } from "../../groups/consumer/heartbeat.ts";
import type { HeldPartitions } from "../../groups/consumer/reconciliation-state.ts";
import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  consumerGroupHeartbeat,
} from "../../wire/apis/68-consumer-group-heartbeat.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ConsumerGroupHeartbeat: 0–1, at the group's coordinator.
 *
 * Behaviour: answered once everything that the heartbeat has changed is committed to `__consumer_offsets`. UNSUPPORTED_
 * VERSION while a broker of the cluster does not know such groups. Members have to be allowed to see every topic that
 * they name; a regular expression leaves out the others. In v0 a new member gets its id from the broker.
 */

const OWN_ID_SINCE = 1;
const JOINS = 0;

/**
 * What members understand. Most clients end on any other code, also on one that would pass: then the coordinator is not
 * available.
 */
const UNDERSTOOD: ReadonlySet<number> = new Set([
  0,
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
  kafkaErrors.UNKNOWN_MEMBER_ID,
  kafkaErrors.TOPIC_AUTHORIZATION_FAILED,
  kafkaErrors.GROUP_AUTHORIZATION_FAILED,
  kafkaErrors.UNSUPPORTED_VERSION,
  kafkaErrors.INVALID_REQUEST,
  kafkaErrors.GROUP_ID_NOT_FOUND,
  kafkaErrors.GROUP_MAX_SIZE_REACHED,
  kafkaErrors.FENCED_INSTANCE_ID,
  kafkaErrors.FENCED_MEMBER_EPOCH,
  kafkaErrors.UNRELEASED_INSTANCE_ID,
  kafkaErrors.UNSUPPORTED_ASSIGNOR,
  kafkaErrors.INVALID_REGULAR_EXPRESSION,
]);

function beat(
  request: ConsumerGroupHeartbeatRequest,
  call: Call<ConsumerGroupHeartbeatResponse>,
  broker: BrokerContext,
): void {
  const { groupId, memberEpoch, subscribedTopicNames } = request;
  const hasOwnId = call.header.apiVersion >= OWN_ID_SINCE || request.memberId !== "" || memberEpoch !== JOINS;
  const memberId = hasOwnId ? request.memberId : broker.newMemberId();
  const answer = ({ errorCode = 0, errorMessage = null, assignment = null, ...rest }: Partial<HeartbeatAnswer>): void =>
    call.answer({
      throttleTimeMs: 0,
      errorCode: UNDERSTOOD.has(errorCode) ? errorCode : kafkaErrors.COORDINATOR_NOT_AVAILABLE,
      errorMessage,
      memberId: errorCode === 0 ? memberId : null,
      memberEpoch: rest.memberEpoch ?? 0,
      heartbeatIntervalMs: rest.heartbeatIntervalMs ?? 0,
      assignment: assignment === null ? null : { topicPartitions: listed(assignment) },
    });
  if (!broker.servesConsumerGroups) return answer({ errorCode: kafkaErrors.UNSUPPORTED_VERSION });
  const found = findGroup({ broker, call, operation: "READ" }, groupId, { mayBeUnnamed: true });
  if (found.kind === "refused") return answer({ errorCode: found.errorCode });
  if (!(subscribedTopicNames ?? []).every((name) => call.may("DESCRIBE", "TOPIC", name))) {
    return answer({ errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED });
  }
  if (groupId === "")
    return answer({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: "GroupId can't be empty." });
  found.partition.consumerHeartbeat(groupId, heartbeatOf({ ...request, memberId }, call), answer);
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

const listed = (held: HeldPartitions) =>
  [...held].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions.keys()] as never[] }));

export const consumerGroupHeartbeatHandler = handler(
  consumerGroupHeartbeat,
  { served: { min: 0, max: 1 } },
  onceRead(({ groupId }) => [groupId], beat),
);
