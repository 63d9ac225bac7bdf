import { kafkaErrors } from "#base/error-codes.ts";
import type { GroupPartition } from "../../groups/group-partition.ts";
import type { ShareGroupDescribeRequest, ShareGroupDescribeResponse } from "#protocol/apis/77-share-group-describe.ts";
import { operationsOn } from "../shared/authorized-operations.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type MemberAssignment, topicPartitionsOf } from "./group-heartbeat.ts";
import type { Call } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/* The parts that ConsumerGroupDescribe (69) and ShareGroupDescribe (77) have in common. Only their members differ. */

type ShareGroupEntry = ShareGroupDescribeResponse["groups"][number];
type Assignment = ShareGroupEntry["members"][number]["assignment"];
type GroupEntry<Member> = Omit<ShareGroupEntry, "members"> & { readonly members: Member[] };

interface DescribedMember {
  readonly subscribedTopicNames: readonly string[];
  readonly assignment: Assignment;
  readonly targetAssignment?: Assignment;
}

/** The fields of a response entry that come from the group. */
export type GroupDescription<Member> = Pick<
  GroupEntry<Member>,
  "groupState" | "groupEpoch" | "assignmentEpoch" | "assignorName" | "members"
>;

interface GroupType<Member> {
  readonly name: "consumer" | "share";
  /** The error message for a client that may not describe one of the group's topics. */
  readonly topicDeniedMessage: string;
  /** Null if the partition has no group of this type with this id. */
  describe(partition: GroupPartition, groupId: string, broker: BrokerContext): GroupDescription<Member> | null;
}

/** Handles the describe requests for one type of group. A group that a request repeats is described once. */
export const describeGroups = <Member extends DescribedMember>(type: GroupType<Member>) =>
  onceRead(
    ({ groupIds }: ShareGroupDescribeRequest) => groupIds,
    (request, call: Call<{ throttleTimeMs: number; groups: GroupEntry<Member>[] }>, broker) => {
      const groups = [...new Set(request.groupIds)].map((groupId) => {
        const entry = describeGroup({ broker, call, operation: "DESCRIBE" }, groupId, type);
        const hasOperations = request.includeAuthorizedOperations && entry.errorCode === 0;
        return hasOperations ? { ...entry, authorizedOperations: operationsOn(call, "GROUP", groupId) } : entry;
      });
      call.answer({ throttleTimeMs: 0, groups });
    },
  );

function describeGroup<Member extends DescribedMember>(
  purpose: Purpose,
  groupId: string,
  type: GroupType<Member>,
): GroupEntry<Member> {
  const found = findGroup(purpose, groupId);
  if (found.kind === "refused") return errorEntry(groupId, found.errorCode);
  const description = type.describe(found.partition, groupId, purpose.broker);
  if (description === null) {
    const exists = found.partition.kindOf(groupId) !== null;
    const message = exists ? `Group ${groupId} is not a ${type.name} group.` : `Group ${groupId} not found.`;
    return errorEntry(groupId, kafkaErrors.GROUP_ID_NOT_FOUND, message);
  }
  const topics = new Set(description.members.flatMap(topicsOf));
  if (![...topics].every((name) => purpose.call.may("DESCRIBE", "TOPIC", name))) {
    return errorEntry(groupId, kafkaErrors.TOPIC_AUTHORIZATION_FAILED, type.topicDeniedMessage);
  }
  return { errorCode: 0, groupId, ...description };
}

const errorEntry = (groupId: string, errorCode: number, errorMessage: string | null = null): GroupEntry<never> => ({
  errorCode,
  errorMessage,
  groupId,
  groupState: "",
  groupEpoch: 0,
  assignmentEpoch: 0,
  assignorName: "",
  members: [],
});

const topicsOf = ({ subscribedTopicNames, assignment, targetAssignment }: DescribedMember): string[] => [
  ...subscribedTopicNames,
  ...[...assignment.topicPartitions, ...(targetAssignment?.topicPartitions ?? [])].map(({ topicName }) => topicName),
];

/** Adds the topic names to an assignment, and omits deleted topics. */
export const describeAssignment = (assignment: MemberAssignment | undefined, { image }: BrokerContext): Assignment => ({
  topicPartitions: topicPartitionsOf(assignment ?? new Map()).flatMap(({ topicId, partitions }) => {
    const topicName = image.topic(topicId)?.name;
    return topicName === undefined ? [] : [{ topicId, topicName, partitions }];
  }),
});
