import { kafkaErrors } from "#base/error-codes.ts";
import { NO_TOPIC_ID, type PartitionIndex } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import {
  type AlterShareGroupOffsetsRequest,
  type AlterShareGroupOffsetsResponse,
  alterShareGroupOffsets,
} from "#protocol/apis/91-alter-share-group-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { ShareStart } from "../../groups/share/membership/hosted-share-group.ts";
import { findGroup, onceRead } from "../groups/group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * AlterShareGroupOffsets: 0, at the group's coordinator, which tells the share coordinators.
 *
 * Behaviour: the group restarts at these offsets, and their partitions' delivery state is discarded. It must have no
 * members (NON_EMPTY_GROUP). A group that does not exist is created. A partition that is named more than once gets
 * INVALID_REQUEST.
 */

interface Result {
  readonly partitionIndex: PartitionIndex;
  errorCode: number;
  errorMessage: string | null;
}

interface Checked {
  readonly responses: AlterShareGroupOffsetsResponse["responses"];
  /** The valid partitions. */
  readonly starts: readonly ShareStart[];
  /** Their results in `responses`, in the same order. */
  readonly pending: readonly Result[];
}

function alter(
  { groupId, topics }: AlterShareGroupOffsetsRequest,
  call: Call<AlterShareGroupOffsetsResponse>,
  broker: BrokerContext,
): void {
  const refuse = (errorCode: number): void =>
    call.answer({ throttleTimeMs: 0, errorCode, errorMessage: messages.get(errorCode) ?? null, responses: [] });
  const found = findGroup({ broker, call, operation: "READ" }, groupId);
  if (found.kind === "refused") return refuse(found.errorCode);
  const { responses, starts, pending } = check(topics, call, broker);
  const answer = (errors: number | readonly number[]): void => {
    if (typeof errors === "number") return refuse(errors);
    for (const [at, result] of pending.entries()) setError(result, errors[at] ?? 0);
    call.answer({ throttleTimeMs: 0, errorCode: 0, responses });
  };
  if (starts.length === 0) return answer([]);
  found.partition.mirrored.onShareReset(groupId);
  found.partition.shares.begin(groupId, starts, answer);
}

function check(
  topics: AlterShareGroupOffsetsRequest["topics"],
  call: Call<unknown>,
  { image }: BrokerContext,
): Checked {
  const existing = new Map<PartitionRow, { start: ShareStart; result: Result }>();
  const responses = topics.map(({ topicName: name, partitions }) => {
    const isAllowed = call.may("READ", "TOPIC", name);
    const topicId = (isAllowed ? image.topicByName(name)?.topicId : undefined) ?? NO_TOPIC_ID;
    const missingError = isAllowed ? kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION : kafkaErrors.TOPIC_AUTHORIZATION_FAILED;
    const rows = image.partitions(topicId);
    const results = partitions.map(({ partitionIndex: partition, startOffset }) => {
      const result: Result = { partitionIndex: partition, errorCode: 0, errorMessage: null };
      const row = rows[partition];
      if (row === undefined) return setError(result, missingError);
      const earlier = existing.get(row);
      if (earlier === undefined) existing.set(row, { start: { name, topicId, partition, startOffset }, result });
      else setError(earlier.result, kafkaErrors.INVALID_REQUEST);
      return earlier === undefined && startOffset >= 0 ? result : setError(result, kafkaErrors.INVALID_REQUEST);
    });
    return { topicName: name, topicId, partitions: results };
  });
  const valid = [...existing.values()].filter(({ result }) => result.errorCode === 0);
  return { responses, starts: valid.map(({ start }) => start), pending: valid.map(({ result }) => result) };
}

function setError(result: Result, errorCode: number): Result {
  result.errorCode = errorCode;
  result.errorMessage = messages.get(errorCode) ?? null;
  return result;
}

const messages: ReadonlyMap<number, string> = new Map([
  [kafkaErrors.NON_EMPTY_GROUP, "the group is not empty"],
  [kafkaErrors.GROUP_ID_NOT_FOUND, "the group is not a share group"],
  [kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, "the partition does not exist"],
  [kafkaErrors.INVALID_REQUEST, "each partition must have exactly one offset, which must not be negative"],
]);

export const alterShareGroupOffsetsHandler = handler(
  alterShareGroupOffsets,
  { served: { min: 0, max: 0 } },
  onceRead(({ groupId }) => [groupId], alter),
);
