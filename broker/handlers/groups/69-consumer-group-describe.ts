import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex, TopicId } from "#base/ids.ts";
import type { ConsumerGroup } from "../../groups/consumer/consumer-group-state.ts";
import {
  type ConsumerGroupDescribeRequest,
  type ConsumerGroupDescribeResponse,
  consumerGroupDescribe,
} from "../../wire/apis/69-consumer-group-describe.ts";
import { operationsOn } from "../shared/authorized-operations.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/*
 * ConsumerGroupDescribe: 0–1, at the groups' coordinator.
 *
 * Behaviour: GROUP_ID_NOT_FOUND for groups of another kind, too. Who may not see a topic of a group's members gets
 * TOPIC_AUTHORIZATION_FAILED for the group.
 */

type Described = ConsumerGroupDescribeResponse["groups"][number];
type Member = Described["members"][number];
type Assignment = Member["assignment"];

const OF_CLASSIC = 0;
const OF_CONSUMER = 1;

function describe(
  { groupIds, includeAuthorizedOperations }: ConsumerGroupDescribeRequest,
  call: Call<ConsumerGroupDescribeResponse>,
  broker: BrokerContext,
): void {
  const groups = [...new Set(groupIds)].map((groupId) => {
    const described = describeOne({ broker, call, operation: "DESCRIBE" }, groupId);
    const isShown = includeAuthorizedOperations && described.errorCode === 0;
    return isShown ? { ...described, authorizedOperations: operationsOn(call, "GROUP", groupId) } : described;
  });
  call.answer({ throttleTimeMs: 0, groups });
}

function describeOne(purpose: Purpose, groupId: string): Described {
  const found = findGroup(purpose, groupId);
  if (found.kind === "refused") return without(groupId, found.errorCode);
  const group = found.partition.consumerGroup(groupId);
  if (group === undefined) {
    const isThere = found.partition.kindOf(groupId) !== null;
    const message = isThere ? `Group ${groupId} is not a consumer group.` : `Group ${groupId} not found.`;
    return without(groupId, kafkaErrors.GROUP_ID_NOT_FOUND, message);
  }
  const members = [...group.members.keys()].map((id) => told(group, id, purpose.broker));
  if (!topicsOf(members).every((name) => purpose.call.may("DESCRIBE", "TOPIC", name))) {
    const message = "The group has described topic(s) that the client is not authorized to describe.";
    return without(groupId, kafkaErrors.TOPIC_AUTHORIZATION_FAILED, message);
  }
  return {
    errorCode: 0,
    groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.tables.targetEpoch,
    assignorName: group.assignor,
    members,
  };
}

const without = (groupId: string, errorCode: number, errorMessage: string | null = null): Described => ({
  errorCode,
  errorMessage,
  groupId,
  groupState: "",
  groupEpoch: 0,
  assignmentEpoch: 0,
  assignorName: "",
  members: [],
});

function told(group: ConsumerGroup, memberId: string, broker: BrokerContext): Member {
  const metadata = group.members.get(memberId)!;
  const current = group.currentOf(memberId);
  return {
    memberId,
    instanceId: metadata.instanceId,
    rackId: metadata.rackId,
    memberEpoch: current?.epoch ?? 0,
    clientId: metadata.clientId,
    clientHost: metadata.clientHost,
    subscribedTopicNames: metadata.topics,
    // Kafka has no null here.
    subscribedTopicRegex: metadata.topicRegex ?? "",
    assignment: assignmentOf(current?.assigned ?? NOTHING, broker),
    targetAssignment: assignmentOf(group.targetOf(memberId), broker),
    memberType: metadata.classic === null ? OF_CONSUMER : OF_CLASSIC,
  };
}

type Owned = ReadonlyMap<TopicId, { keys(): Iterable<number> }>;
const NOTHING: Owned = new Map();

/** Topics that were deleted are left out. */
const assignmentOf = (owned: Owned, { image }: BrokerContext): Assignment => ({
  topicPartitions: [...owned].flatMap(([topicId, partitions]) => {
    const topicName = image.topic(topicId)?.name;
    return topicName === undefined
      ? []
      : [{ topicId, topicName, partitions: [...partitions.keys()] as PartitionIndex[] }];
  }),
});

const topicsOf = (members: readonly Member[]): string[] => [
  ...new Set(
    members.flatMap(({ subscribedTopicNames, assignment, targetAssignment }) => [
      ...subscribedTopicNames,
      ...[assignment, targetAssignment].flatMap(({ topicPartitions }) =>
        topicPartitions.map(({ topicName }) => topicName),
      ),
    ]),
  ),
];

export const consumerGroupDescribeHandler = handler(
  consumerGroupDescribe,
  { served: { min: 0, max: 1 } },
  onceRead(({ groupIds }) => groupIds, describe),
);
