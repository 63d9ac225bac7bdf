import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicPartition } from "../../groups/offsets/committed-offsets.ts";
import { type OffsetDeleteRequest, type OffsetDeleteResponse, offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { deduplicated } from "../shared/deduplicate.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";
import { topicByName } from "../shared/leaders.ts";

/*
 * OffsetDelete: 0, at the group's coordinator.
 *
 * Behaviour: GROUP_SUBSCRIBED_TO_TOPIC for topics that members of the group are subscribed to. NON_EMPTY_GROUP when the
 * coordinator cannot read their subscriptions.
 */

const DENIED = kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
const UNKNOWN = kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;

function remove(request: OffsetDeleteRequest, call: Call<OffsetDeleteResponse>, broker: BrokerContext): void {
  const { groupId, topics } = request;
  const refuse = (errorCode: number): void => call.answer({ errorCode, throttleTimeMs: 0, topics: [] });
  const found = findGroup({ broker, call, operation: "DELETE" }, groupId);
  if (found.kind === "refused") return refuse(found.errorCode);
  const asked = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex as number })),
  );
  const denied = new Set(topics.map(({ name }) => name).filter((name) => !call.may("READ", "TOPIC", name)));
  const isThere = ({ topic, partition }: TopicPartition): boolean => {
    const row = denied.has(topic) ? undefined : topicByName(broker, topic).topic;
    return row !== undefined && broker.image.partitions(row.topicId)[partition] !== undefined;
  };
  const known = deduplicated(asked.filter(isThere), ({ topic, partition }) => `${topic}/${partition}`);
  found.partition.deleteOffsets(groupId, known, (errors) => {
    if (typeof errors === "number") return refuse(errors);
    const codes = new Map(known.map(({ topic, partition }, at) => [`${topic}/${partition}`, errors[at] ?? 0]));
    const names = new Set(known.map(({ topic }) => topic));
    const codeOf = (name: string, partition: number): number =>
      (names.has(name) ? codes.get(`${name}/${partition}`) : undefined) ?? (denied.has(name) ? DENIED : UNKNOWN);
    const told = topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: codeOf(name, partitionIndex),
      })),
    }));
    call.answer({ errorCode: 0, throttleTimeMs: 0, topics: told });
  });
}

export const offsetDeleteHandler = handler(
  offsetDelete,
  { served: { min: 0, max: 0 } },
  onceRead(({ groupId }) => [groupId], remove),
);
