import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import {
  type DeleteShareGroupOffsetsRequest,
  type DeleteShareGroupOffsetsResponse,
  deleteShareGroupOffsets,
} from "#protocol/apis/92-delete-share-group-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "../groups/group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * DeleteShareGroupOffsets: 0, at the group's coordinator, which tells the share coordinators.
 *
 * Behaviour: what the group has done in these topics is forgotten. It may not have members (NON_EMPTY_GROUP).
 */

function forget(
  { groupId, topics }: DeleteShareGroupOffsetsRequest,
  call: Call<DeleteShareGroupOffsetsResponse>,
  broker: BrokerContext,
): void {
  const refuse = (errorCode: number): void =>
    call.answer({ throttleTimeMs: 0, errorCode, errorMessage: messages.get(errorCode) ?? null, responses: [] });
  const found = findGroup({ broker, call, operation: "DELETE" }, groupId);
  if (found.kind === "refused") return refuse(found.errorCode);
  const known = found.partition.shares.find(groupId)?.topicsWithStates ?? new Map<TopicId, string>();
  const problems = new Map<string, number>();
  const wanted = new Map<TopicId, string>();
  for (const { topicName } of topics) {
    const topicId = broker.image.topicByName(topicName)?.topicId ?? NO_TOPIC_ID;
    if (!call.may("READ", "TOPIC", topicName)) problems.set(topicName, kafkaErrors.TOPIC_AUTHORIZATION_FAILED);
    else if (!known.has(topicId)) problems.set(topicName, kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
    else wanted.set(topicId, topicName);
  }
  found.partition.shares.deleteStates(groupId, wanted, (errors) => {
    if (typeof errors === "number") return refuse(errors);
    const responses = topics.map(({ topicName }) => {
      const problem = problems.get(topicName);
      const topicId = problem === undefined ? broker.image.topicByName(topicName)?.topicId : undefined;
      const errorCode = problem ?? errors.get(topicId ?? NO_TOPIC_ID) ?? 0;
      return { topicName, topicId: topicId ?? NO_TOPIC_ID, errorCode, errorMessage: messages.get(errorCode) ?? null };
    });
    call.answer({ throttleTimeMs: 0, errorCode: 0, responses });
  });
}

const messages: ReadonlyMap<number, string> = new Map([
  [kafkaErrors.NON_EMPTY_GROUP, "the group is not empty"],
  [kafkaErrors.GROUP_ID_NOT_FOUND, "the group is not a share group"],
  [kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, "the group has no offsets for this topic"],
]);

export const deleteShareGroupOffsetsHandler = handler(
  deleteShareGroupOffsets,
  { served: { min: 0, max: 0 } },
  onceRead(({ groupId }) => [groupId], forget),
);
