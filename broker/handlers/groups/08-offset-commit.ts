import { kafkaErrors } from "#base/error-codes.ts";
import type { GroupPartition } from "../../groups/group-partition.ts";
import { type OffsetCommitRequest, type OffsetCommitResponse, offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { allRefused, checkCommits } from "./checked-commits.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";

/*
 * OffsetCommit: 2–10, at the group's coordinator.
 *
 * Behaviour: answered when every in-sync replica of `__consumer_offsets` has the offsets. Offsets of partitions that do
 * not exist, and those with too much metadata, are refused; the others are committed. A retention in the request (v2–4)
 * is ignored. Members of a group of KIP-848 have to commit in v9 or later, with their epoch.
 */

const BY_ID_SINCE = 10;
const MEMBER_EPOCH_SINCE = 9;

function commit(request: OffsetCommitRequest, call: Call<OffsetCommitResponse>, broker: BrokerContext): void {
  const { groupId, memberId, groupInstanceId: instanceId, generationIdOrMemberEpoch: generationId, topics } = request;
  const purpose = { broker, call, operation: "READ" } as const;
  const found = findGroup(purpose, groupId, { mayBeUnnamed: true });
  if (found.kind === "refused") {
    return call.answer({ throttleTimeMs: 0, topics: allRefused(topics, found.errorCode) });
  }
  const version = call.header.apiVersion;
  const { commits, answers } = checkCommits(purpose, topics, {
    groupId,
    isById: version >= BY_ID_SINCE,
    offsets: found.partition.offsets(groupId),
  });
  const done = (errorCode: number): void => call.answer({ throttleTimeMs: 0, topics: answers(errorCode) });
  // Only brokers retry on behalf of others, and a client must not fill the fence.
  const stamp = call.listener === NO_LISTENER ? request.stamp : null;
  if (found.partition.attempts.isStale(stamp)) return done(kafkaErrors.NOT_COORDINATOR);
  found.partition.attempts.raise(stamp);
  const problem = problemOf(request, version, found.partition);
  if (problem !== 0) return done(problem);
  found.partition.commit(groupId, { memberId, instanceId, generationId }, { commits, done });
}

/** What depends on the version of the request, and not on the group alone. */
function problemOf(
  { groupId, memberId, generationIdOrMemberEpoch: epoch }: OffsetCommitRequest,
  version: number,
  partition: GroupPartition,
): number {
  if (version >= MEMBER_EPOCH_SINCE) {
    return epoch >= 0 && partition.kindOf(groupId) === null ? kafkaErrors.GROUP_ID_NOT_FOUND : 0;
  }
  const member = partition.consumerGroup(groupId)?.members.get(memberId);
  return member?.classic === null ? kafkaErrors.UNSUPPORTED_VERSION : 0;
}

export const offsetCommitHandler = handler(
  offsetCommit,
  { served: { min: 2, max: 10 } },
  onceRead(({ groupId }) => [groupId], commit),
);
