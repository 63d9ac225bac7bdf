import { kafkaErrors } from "#base/error-codes.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { describeMirroredGroups } from "#protocol/apis/32055-describe-mirrored-groups.ts";
import { commitMirroredOffsets } from "#protocol/apis/32056-commit-mirrored-offsets.ts";
import type { GroupOffset } from "../../client/admin/group-admin.ts";
import { KafkaError, throwIfError } from "../../client/errors.ts";
import { type Committed, commitOffsets } from "../../client/group-offsets.ts";
import { int64Of } from "../../client/messages.ts";
import type { Connection } from "../../client/network/connection.ts";
import { byTopic } from "../../client/topic-partition.ts";
import { asFailure, type GroupRequest, type Results, supportsSince } from "./coordinators.ts";
import type { OffsetWrite, TargetGroup } from "./offset-plan.ts";

/* The requests that `Coordinators.ask` sends. */

const STABLE_FETCH_SINCE = 7;
const BATCHED_FETCH_SINCE = 8;
/** With 4 KiB of metadata each, these offsets stay below a broker's limit for the text of a request. */
const OFFSETS_PER_COMMIT = 2000;

type Topics = ReadonlySet<string>;

const allFailed = (ids: readonly string[], errorCode: number): Results<never> =>
  ids.map((id) => [id, new KafkaError(errorCode)]);

function offsetsOrError(errorCode: number, offsets: (GroupOffset & { errorCode: number })[]): GroupOffset[] | Error {
  if (errorCode === kafkaErrors.GROUP_ID_NOT_FOUND) return [];
  const failure = errorCode || offsets.find((one) => one.errorCode !== 0)?.errorCode;
  return failure ? new KafkaError(failure) : offsets.filter(({ offset }) => offset >= 0n);
}

/** With `isStable`, a group fails while a transaction commits one of its offsets of `topics`. */
export const consumerOffsets =
  (topics: Topics, { isStable = false } = {}): GroupRequest<GroupOffset[]> =>
  async (to, ids) => {
    if (!to.supports(offsetFetch)) return allFailed(ids, kafkaErrors.UNSUPPORTED_VERSION);
    const requireStable = isStable && supportsSince(to, offsetFetch, STABLE_FETCH_SINCE);
    const asked = ids.map((groupId) => ({ groupId, topics: null }));
    const fetchOne = async (one: (typeof asked)[number]) => ({
      ...(await to.send(offsetFetch, { ...one, groups: [], requireStable })),
      groupId: one.groupId,
    });
    // Before Kafka 3.0 a request has one group, so the requests are pipelined.
    const groups = supportsSince(to, offsetFetch, BATCHED_FETCH_SINCE)
      ? (await to.send(offsetFetch, { groupId: "", topics: [], groups: asked, requireStable })).groups
      : await Promise.all(asked.map(fetchOne));
    return groups.map((group) => {
      const offsets = group.topics.flatMap(({ name: topic, partitions }) =>
        (topics.has(topic) ? partitions : []).map((one) => {
          const { partitionIndex: partition, committedLeaderEpoch: leaderEpoch, metadata, errorCode } = one;
          return { topic, partition, offset: BigInt(one.committedOffset), leaderEpoch, metadata, errorCode };
        }),
      );
      return [group.groupId, offsetsOrError(group.errorCode, offsets)];
    });
  };

export const shareOffsets =
  (topics: Topics): GroupRequest<GroupOffset[]> =>
  async (to, ids) => {
    if (!to.supports(describeShareGroupOffsets)) {
      return allFailed(ids, kafkaErrors.UNSUPPORTED_VERSION);
    }
    const request = { groups: ids.map((groupId) => ({ groupId, topics: null })) };
    return (await to.send(describeShareGroupOffsets, request)).groups.map((group) => {
      const offsets = group.topics.flatMap(({ topicName: topic, partitions }) =>
        (topics.has(topic) ? partitions : []).map(({ partitionIndex: partition, startOffset, lag, errorCode }) => {
          return { topic, partition, offset: BigInt(startOffset), errorCode, ...(lag < 0 ? {} : { lag }) };
        }),
      );
      return [group.groupId, offsetsOrError(group.errorCode, offsets)];
    });
  };

/** The groups in the target. Share groups have only their marks, with the offset −1. */
export const markedOffsets =
  (topics: Topics): GroupRequest<TargetGroup> =>
  async (to, groupIds) => {
    const { groups } = await to.send(describeMirroredGroups, { groupIds });
    return groups.map(({ groupId, errorCode, hasMoved, offsets: all }) => {
      const offsets = all
        .filter(({ topic }) => topics.has(topic))
        .map(({ mark, ...one }) => ({
          ...one,
          offset: BigInt(one.offset),
          ...(mark && { mark: { hasMoved: mark.hasMoved, copiedOffset: BigInt(mark.copiedOffset) } }),
        }));
      return [groupId, errorCode === 0 ? { hasMoved, offsets } : new KafkaError(errorCode)];
    });
  };

export interface GroupCommit<Offset = OffsetWrite> {
  readonly isShareGroup: boolean;
  readonly offsets: readonly Offset[];
}

/** Commits as an administrator, which a coordinator accepts only for a group without members. */
export const plainCommits =
  (commits: ReadonlyMap<string, GroupCommit<Committed>>): GroupRequest<void> =>
  (to, ids) =>
    Promise.all(ids.map(async (id) => [id, await commitPlainly(to, id, commits.get(id)!).catch(asFailure)] as const));

async function commitPlainly(to: Connection, groupId: string, commit: GroupCommit<Committed>): Promise<void> {
  if (!commit.isShareGroup) return commitOffsets(to, { groupId, generationId: -1, memberId: "" }, commit.offsets);
  const topics = Array.from(byTopic(commit.offsets), ([topicName, offsets]) => ({
    topicName,
    partitions: offsets.map(({ partition, offset }) => ({ partitionIndex: partition, startOffset: int64Of(offset) })),
  }));
  throwIfError(await to.send(alterShareGroupOffsets, { groupId, topics }));
}

export const markedCommits =
  (commits: ReadonlyMap<string, GroupCommit>, { isReturn = false } = {}): GroupRequest<void> =>
  async (to, ids) => {
    const all = ids.map((groupId) => {
      const offsets = commits.get(groupId)!.offsets.map(({ topicId, partition, metadata, offset, expectedOffset }) => {
        return { topicId, partition, metadata, offset: int64Of(offset), expectedOffset: int64Of(expectedOffset) };
      });
      return { groupId, isShareGroup: commits.get(groupId)!.isShareGroup, isReturn, offsets };
    });
    let count = 0;
    const requests = Map.groupBy(all, ({ offsets }) => Math.floor((count += offsets.length) / OFFSETS_PER_COMMIT));
    const results: Results<void> = [];
    for (const groups of requests.values()) {
      for (const { groupId, errorCode } of (await to.send(commitMirroredOffsets, { groups })).groups) {
        results.push([groupId, errorCode === 0 ? undefined : new KafkaError(errorCode)]);
      }
    }
    return results;
  };
