import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { CommittedOffset } from "../../groups/group-records.ts";
import { markedCommit } from "../../groups/mirror/marks.ts";
import type { CommittedOffsets } from "../../groups/offsets/committed-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Purpose, type TargetTopic, topicByIdFor, topicByNameFor } from "../shared/leaders.ts";

/** The offsets of one topic in an OffsetCommit or TxnOffsetCommit request. */
interface AskedTopic {
  readonly name: string;
  readonly topicId: TopicId;
  readonly partitions: readonly AskedPartition[];
}

interface AskedPartition {
  readonly partitionIndex: PartitionIndex;
  readonly committedOffset: Offset;
  readonly committedLeaderEpoch: LeaderEpoch;
  readonly committedMetadata: string | null;
}

interface TopicAnswer {
  readonly name: string;
  readonly topicId: TopicId;
  readonly partitions: readonly { readonly partitionIndex: PartitionIndex; readonly errorCode: number }[];
}

type Commit = { topic: string; partition: number; value: CommittedOffset };

interface CommitContext {
  readonly groupId: string;
  readonly isById: boolean;
  /** The group's current offsets, whose mirror marks the new ones continue. */
  readonly offsets?: CommittedOffsets | undefined;
}

export interface CheckedCommits {
  /** The offsets that can be committed. */
  readonly commits: readonly Commit[];
  /** The response for each partition, given the error code with which `commits` completed. */
  answers(errorCode: number): TopicAnswer[];
}

/**
 * The offsets of a request are one batch, and each of its records repeats the group's name: a small request can produce
 * a huge batch. Followers reject a batch above 128 MiB, and recovery treats it as damage.
 */
const COMMIT_BYTES_MAX = 100 * 1024 * 1024;
/** Maximum size of a record, excluding its group, topic and metadata. */
const RECORD_BYTES_MAX = 94;

/**
 * Checks the offsets' topics, the client's ACLs, and the size of the metadata. All offsets get
 * INVALID_COMMIT_OFFSET_SIZE when they are too large together.
 */
export function checkCommits(purpose: Purpose, topics: readonly AskedTopic[], of: CommitContext): CheckedCommits {
  const { broker } = purpose;
  const { offsets } = of;
  // If a partition is listed several times, its last offset takes precedence.
  const lastCommits = new Map<string, Commit>();
  const nowMs = broker.clock.now();
  const checked = topics.map(({ name, topicId, partitions }) => {
    const target = of.isById ? topicByIdFor(purpose, topicId) : topicByNameFor(purpose, name);
    const answers = partitions.map((partition) => {
      const errorCode = problemOf(broker, { target, partition });
      if (errorCode === 0) {
        const commit = commitOf(target.topic!, partition, nowMs);
        const isMirrored = target.topic!.mirror !== undefined;
        commit.value = markedCommit(commit.value, { stored: offsets?.get(commit), isMirrored });
        lastCommits.set(`${commit.topic} ${commit.partition}`, commit);
      }
      return { partitionIndex: partition.partitionIndex, errorCode };
    });
    return { name, topicId, partitions: answers };
  });
  const commits = [...lastCommits.values()];
  if (bytesOf(of.groupId, commits) > COMMIT_BYTES_MAX) {
    const { INVALID_COMMIT_OFFSET_SIZE } = kafkaErrors;
    return {
      commits: [],
      answers: (errorCode) => checked.map((topic) => withError(topic, errorCode || INVALID_COMMIT_OFFSET_SIZE)),
    };
  }
  return {
    commits,
    answers: (errorCode) => (errorCode === 0 ? checked : checked.map((topic) => withError(topic, errorCode))),
  };
}

/** Checks offsets that are accepted or rejected together. Returns their commits in order, or the first error code. */
export function checkAtomicCommits(
  purpose: Purpose,
  groupId: string,
  partitions: Iterable<AskedPartition & { readonly topicId: TopicId }>,
): Commit[] | number {
  const { broker } = purpose;
  const nowMs = broker.clock.now();
  const commits = new Map<string, Commit>();
  let hasDuplicates = false;
  for (const partition of partitions) {
    const target = topicByIdFor(purpose, partition.topicId);
    const errorCode = problemOf(broker, { target, partition });
    if (errorCode !== 0) return errorCode;
    if (hasDuplicates) continue;
    const key = `${partition.topicId} ${partition.partitionIndex}`;
    hasDuplicates = commits.has(key);
    commits.set(key, commitOf(target.topic!, partition, nowMs));
  }
  const all = [...commits.values()];
  if (bytesOf(groupId, all) > COMMIT_BYTES_MAX) return kafkaErrors.INVALID_COMMIT_OFFSET_SIZE;
  return hasDuplicates ? kafkaErrors.INVALID_REQUEST : all;
}

/** An upper bound for the size of the commits' records. */
function bytesOf(groupId: string, commits: readonly Commit[]): number {
  let bytes = commits.length * (Buffer.byteLength(groupId) + RECORD_BYTES_MAX);
  for (const { topic, value } of commits) bytes += topic.length + Buffer.byteLength(value.metadata);
  return bytes;
}

function problemOf(
  broker: BrokerContext,
  { target, partition }: { target: TargetTopic; partition: AskedPartition },
): number {
  if (target.topic === undefined) return target.errorCode;
  const isThere = broker.image.partitions(target.topic.topicId)[partition.partitionIndex] !== undefined;
  if (!isThere) return kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION;
  const { committedMetadata } = partition;
  const metadataBytes = committedMetadata === null ? 0 : Buffer.byteLength(committedMetadata);
  return metadataBytes > broker.config().offsetMetadataMaxBytes ? kafkaErrors.OFFSET_METADATA_TOO_LARGE : 0;
}

const commitOf = ({ name, topicId }: TopicRow, partition: AskedPartition, nowMs: number): Commit => ({
  topic: name,
  partition: partition.partitionIndex,
  value: {
    offset: partition.committedOffset,
    leaderEpoch: partition.committedLeaderEpoch,
    metadata: partition.committedMetadata ?? "",
    commitTimestamp: nowMs,
    topicId,
  },
});

/** Applies the error of the entire commit to the partitions that have no error of their own. */
const withError = (topic: TopicAnswer, errorCode: number): TopicAnswer => ({
  ...topic,
  partitions: topic.partitions.map((partition) =>
    partition.errorCode === 0 ? { partitionIndex: partition.partitionIndex, errorCode } : partition,
  ),
});

/** The response when the entire request is rejected. */
export const allRefused = (topics: readonly AskedTopic[], errorCode: number): TopicAnswer[] =>
  topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
