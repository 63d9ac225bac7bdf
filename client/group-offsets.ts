import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { throwIfError } from "./errors.ts";
import type { Connection } from "./network/connection.ts";
import { int64Of } from "./messages.ts";
import { byTopic, type TopicPartition } from "./topic-partition.ts";

export interface Committed extends TopicPartition {
  readonly offset: bigint;
  /** Lets the next consumer detect a truncation below `offset` (KIP-320). Absent or −1 if it is unknown. */
  readonly leaderEpoch?: number;
  readonly metadata?: string | null;
}

/** Identifies the member that commits. An administrator commits with generation −1 and an empty member id. */
export interface Committer {
  readonly groupId: string;
  readonly generationId: number;
  readonly memberId: string;
}

/**
 * A group's offsets of these partitions, or of all (null); −1 where none is committed.
 * @throws KafkaError; with `requiresStable`, UNSTABLE_OFFSET_COMMIT while a transaction commits one of them (KIP-447).
 */
export async function fetchOffsets(
  coordinator: Connection,
  groupId: string,
  partitions: readonly TopicPartition[] | null,
  { includesMetadata = false, requiresStable = false } = {},
): Promise<Committed[]> {
  const topics =
    partitions &&
    [...byTopic(partitions)].map(([name, of]) => ({ name, partitionIndexes: of.map(({ partition }) => partition) }));
  const response = await coordinator.send(offsetFetch, (version) => ({
    ...(version < 8 ? { groupId, topics, groups: [] } : { groupId: "", topics: [], groups: [{ groupId, topics }] }),
    requireStable: requiresStable && version >= 7,
  }));
  return (throwIfError(response).groups[0] ?? response).topics.flatMap(({ name: topic, partitions: found }) =>
    found.map((one) => ({
      topic,
      partition: one.partitionIndex,
      offset: BigInt(one.committedOffset),
      leaderEpoch: one.committedLeaderEpoch,
      ...(includesMetadata ? { metadata: one.metadata } : {}),
    })),
  );
}

/** @throws KafkaError */
export async function commitOffsets(
  coordinator: Connection,
  { groupId, generationId, memberId }: Committer,
  offsets: readonly Committed[],
): Promise<void> {
  const topics = [...byTopic(offsets)].map(([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition, offset, leaderEpoch = -1, metadata = null }) => ({
      partitionIndex: partition,
      committedOffset: int64Of(offset),
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata,
    })),
  }));
  const request = { groupId, generationIdOrMemberEpoch: generationId, memberId, topics };
  throwIfError(await coordinator.send(offsetCommit, request));
}
