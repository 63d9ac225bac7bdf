import type { GroupPartition } from "../../groups/group-partition.ts";
import type { ShareGroup } from "../../groups/share/membership/share-group-state.ts";
import { type ShareGroupDescribeResponse, shareGroupDescribe } from "#protocol/apis/77-share-group-describe.ts";
import type { BrokerContext } from "../../context/context.ts";
import { describeAssignment, describeGroups, type GroupDescription } from "../groups/group-describe.ts";
import { handler } from "../handler.ts";

/*
 * ShareGroupDescribe: 1, at the groups' coordinator.
 *
 * Behaviour: GROUP_ID_NOT_FOUND also for a group of another type. A client that may not describe one of the members'
 * topics gets TOPIC_AUTHORIZATION_FAILED for the group.
 */

type Member = ShareGroupDescribeResponse["groups"][number]["members"][number];

function describe(partition: GroupPartition, groupId: string, broker: BrokerContext): GroupDescription<Member> | null {
  const group = partition.shares.find(groupId)?.group;
  if (group === undefined) return null;
  return {
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: "simple",
    members: [...group.members.keys()].map((id) => describeMember(group, id, broker)),
  };
}

function describeMember(group: ShareGroup, memberId: string, broker: BrokerContext): Member {
  const { rackId, clientId, clientHost, topics } = group.members.get(memberId)!;
  const current = group.currents.get(memberId);
  const memberEpoch = current?.epoch ?? 0;
  return {
    memberId,
    rackId,
    memberEpoch,
    clientId,
    clientHost,
    subscribedTopicNames: topics,
    assignment: describeAssignment(current?.assigned, broker),
  };
}

export const shareGroupDescribeHandler = handler(
  shareGroupDescribe,
  { served: { min: 1, max: 1 } },
  describeGroups({
    name: "share",
    topicDeniedMessage: "the group subscribes to topics that the client is not authorized to describe",
    describe,
  }),
);
