import type { ConsumerGroup } from "../../groups/consumer/consumer-group-state.ts";
import type { GroupPartition } from "../../groups/group-partition.ts";
import {
  type ConsumerGroupDescribeResponse,
  consumerGroupDescribe,
} from "#protocol/apis/69-consumer-group-describe.ts";
import type { BrokerContext } from "../../context/context.ts";
import { describeAssignment, describeGroups, type GroupDescription } from "./group-describe.ts";
import { handler } from "../handler.ts";

/*
 * ConsumerGroupDescribe: 0–1, at the groups' coordinator.
 *
 * Behaviour: GROUP_ID_NOT_FOUND also for a group of another type. A client that may not describe one of the members'
 * topics gets TOPIC_AUTHORIZATION_FAILED for the group.
 */

type Member = ConsumerGroupDescribeResponse["groups"][number]["members"][number];

const CLASSIC_MEMBER = 0;
const CONSUMER_MEMBER = 1;

function describe(partition: GroupPartition, groupId: string, broker: BrokerContext): GroupDescription<Member> | null {
  const group = partition.consumerGroup(groupId);
  if (group === undefined) return null;
  return {
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.tables.targetEpoch,
    assignorName: group.assignor,
    members: [...group.members.keys()].map((id) => describeMember(group, id, broker)),
  };
}

function describeMember(group: ConsumerGroup, memberId: string, broker: BrokerContext): Member {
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
    // Kafka never sends null in this field.
    subscribedTopicRegex: metadata.topicRegex ?? "",
    assignment: describeAssignment(current?.assigned, broker),
    targetAssignment: describeAssignment(group.targetOf(memberId), broker),
    memberType: metadata.classic === null ? CONSUMER_MEMBER : CLASSIC_MEMBER,
  };
}

export const consumerGroupDescribeHandler = handler(
  consumerGroupDescribe,
  { served: { min: 0, max: 1 } },
  describeGroups({
    name: "consumer",
    topicDeniedMessage: "The group has described topic(s) that the client is not authorized to describe.",
    describe,
  }),
);
