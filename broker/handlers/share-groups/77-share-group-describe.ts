import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex } from "#base/ids.ts";
import type { ShareGroup } from "../../groups/share/membership/share-group-state.ts";
import {
  type ShareGroupDescribeRequest,
  type ShareGroupDescribeResponse,
  shareGroupDescribe,
} from "../../wire/apis/77-share-group-describe.ts";
import { operationsOn } from "../shared/authorized-operations.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "../groups/group-calls.ts";
import { type Call, handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/*
 * ShareGroupDescribe: 1, at the groups' coordinator.
 *
 * Behaviour: GROUP_ID_NOT_FOUND for groups of another kind, too. Who may not see a topic of a group's members gets
 * TOPIC_AUTHORIZATION_FAILED for the group.
 */

type Described = ShareGroupDescribeResponse["groups"][number];
type Member = Described["members"][number];

function describe(
  { groupIds, includeAuthorizedOperations }: ShareGroupDescribeRequest,
  call: Call<ShareGroupDescribeResponse>,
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
  const group = found.partition.shares.find(groupId)?.group;
  if (group === undefined) {
    const isThere = found.partition.kindOf(groupId) !== null;
    const message = isThere ? `Group ${groupId} is not a share group.` : `Group ${groupId} not found.`;
    return without(groupId, kafkaErrors.GROUP_ID_NOT_FOUND, message);
  }
  const members = [...group.members.keys()].map((id) => told(group, id, purpose.broker));
  const topics = members.flatMap(({ subscribedTopicNames, assignment }) => [
    ...subscribedTopicNames,
    ...assignment.topicPartitions.map(({ topicName }) => topicName),
  ]);
  if (![...new Set(topics)].every((name) => purpose.call.may("DESCRIBE", "TOPIC", name))) {
    const message = "the group subscribes to topics that the client is not authorized to describe";
    return without(groupId, kafkaErrors.TOPIC_AUTHORIZATION_FAILED, message);
  }
  return {
    errorCode: 0,
    groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: "simple",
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

function told(group: ShareGroup, memberId: string, { image }: BrokerContext): Member {
  const { rackId, clientId, clientHost, topics } = group.members.get(memberId)!;
  const current = group.currents.get(memberId);
  // Topics that were deleted are left out.
  const topicPartitions = [...(current?.assigned ?? [])].flatMap(([topicId, partitions]) => {
    const topicName = image.topic(topicId)?.name;
    return topicName === undefined ? [] : [{ topicId, topicName, partitions: [...partitions] as PartitionIndex[] }];
  });
  const memberEpoch = current?.epoch ?? 0;
  return {
    memberId,
    rackId,
    memberEpoch,
    clientId,
    clientHost,
    subscribedTopicNames: topics,
    assignment: { topicPartitions },
  };
}

export const shareGroupDescribeHandler = handler(
  shareGroupDescribe,
  { served: { min: 1, max: 1 } },
  onceRead(({ groupIds }) => groupIds, describe),
);
