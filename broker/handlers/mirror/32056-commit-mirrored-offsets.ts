import { kafkaErrors } from "#base/error-codes.ts";
import { NO_EPOCH } from "#base/ids.ts";
import { mapInSteps } from "#base/time-slices.ts";
import { acceptsCopies } from "#contract/mirror.ts";
import {
  type CommitMirroredOffsetsRequest,
  commitMirroredOffsets,
} from "#protocol/apis/32056-commit-mirrored-offsets.ts";
import { checkAtomicCommits } from "../groups/checked-commits.ts";
import { findGroup, onceRead } from "../groups/group-calls.ts";
import { handler } from "../handler.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { Purpose } from "../shared/leaders.ts";

/*
 * CommitMirroredOffsets: 0, at the groups' coordinator.
 *
 * Behaviour: a group's offsets are accepted or rejected together. Besides the errors of OffsetCommit:
 * - NON_EMPTY_GROUP: the group has members.
 * - UNSTABLE_OFFSET_COMMIT: another write or a transaction of the group is in flight.
 * - INVALID_UPDATE_VERSION: the request is outdated. The group has moved, an offset is not the expected one, an offset
 *   without a mark would be lowered, a return omits an offset, or a topic is no longer copied.
 */

type Group = CommitMirroredOffsetsRequest["groups"][number];

function commit(purpose: Purpose, group: Group, done: (errorCode: number) => void): void {
  const { groupId, isShareGroup, isReturn, offsets } = group;
  const { image } = purpose.broker;
  const found = findGroup(purpose, groupId);
  if (found.kind === "refused") return done(found.errorCode);
  const partitions = offsets.values().map(({ topicId, partition, offset, metadata }) => ({
    topicId,
    partitionIndex: partition,
    committedOffset: offset,
    committedLeaderEpoch: NO_EPOCH,
    committedMetadata: metadata,
  }));
  const checked = checkAtomicCommits(purpose, groupId, partitions);
  if (typeof checked === "number") return done(checked);
  if (offsets.some(({ offset }) => offset < 0)) return done(kafkaErrors.INVALID_REQUEST);
  const areCopied = offsets.every(({ topicId }) => acceptsCopies(image.topic(topicId)!.mirror));
  if (!areCopied) return done(kafkaErrors.INVALID_UPDATE_VERSION);
  const commits = checked.map((one, at) => ({ ...one, expectedOffset: offsets[at]!.expectedOffset }));
  found.partition.mirrored.commit(groupId, { isShareGroup, isReturn, commits }, done);
}

export const commitMirroredOffsetsHandler = handler(
  commitMirroredOffsets,
  { served: { min: 0, max: 0 } },
  onceRead(
    ({ groups }) => groups.map(({ groupId }) => groupId),
    async (request, call, broker) => {
      const denial = clusterDenial(call, "ALTER");
      const purpose = { broker, call, operation: "READ" } as const;
      // Each group is checked and appended within one step.
      const steps = mapInSteps(request.groups, (group) => {
        const { promise, resolve } = Promise.withResolvers<number>();
        if (denial === null) commit(purpose, group, resolve);
        else resolve(denial.errorCode);
        return promise.then((errorCode) => ({ groupId: group.groupId, errorCode }));
      });
      const started = broker.slices.run(steps);
      const results = Array.isArray(started) ? started : await started;
      call.answer({ throttleTimeMs: 0, groups: await Promise.all(results) });
    },
  ),
);
