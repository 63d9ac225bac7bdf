import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex } from "#base/ids.ts";
import type { ShareHeartbeatAnswer } from "../../groups/share/membership/share-heartbeat.ts";
import {
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
  shareGroupHeartbeat,
} from "../../wire/apis/76-share-group-heartbeat.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "../groups/group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ShareGroupHeartbeat: 1, at the group's coordinator.
 *
 * Behaviour: answered once everything that the heartbeat has changed is committed to `__consumer_offsets`. A new member
 * hears of its partitions in one of its next heartbeats: first share coordinators begin to keep what the group does in
 * them. UNSUPPORTED_VERSION while a broker of the cluster does not know share groups.
 */

/** What members understand. Most clients end on any other code, also on one that would pass. */
const UNDERSTOOD: ReadonlySet<number> = new Set([
  0,
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
  kafkaErrors.UNKNOWN_MEMBER_ID,
  kafkaErrors.TOPIC_AUTHORIZATION_FAILED,
  kafkaErrors.GROUP_AUTHORIZATION_FAILED,
  kafkaErrors.UNSUPPORTED_VERSION,
  kafkaErrors.INVALID_REQUEST,
  kafkaErrors.GROUP_ID_NOT_FOUND,
  kafkaErrors.GROUP_MAX_SIZE_REACHED,
  kafkaErrors.FENCED_MEMBER_EPOCH,
]);

function beat(
  request: ShareGroupHeartbeatRequest,
  call: Call<ShareGroupHeartbeatResponse>,
  broker: BrokerContext,
): void {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames: topics } = request;
  const answer = ({
    errorCode = 0,
    errorMessage = null,
    assignment = null,
    ...told
  }: Partial<ShareHeartbeatAnswer>): void =>
    call.answer({
      throttleTimeMs: 0,
      errorCode: UNDERSTOOD.has(errorCode) ? errorCode : kafkaErrors.COORDINATOR_NOT_AVAILABLE,
      errorMessage,
      memberId: errorCode === 0 ? memberId : null,
      memberEpoch: told.memberEpoch ?? 0,
      heartbeatIntervalMs: told.heartbeatIntervalMs ?? 0,
      assignment: assignment === null ? null : { topicPartitions: listed(assignment) },
    });
  if (!broker.servesShareGroups) return answer({ errorCode: kafkaErrors.UNSUPPORTED_VERSION });
  const found = findGroup({ broker, call, operation: "READ" }, groupId, { mayBeUnnamed: true });
  if (found.kind === "refused") return answer({ errorCode: found.errorCode });
  if (!(topics ?? []).every((name) => call.may("DESCRIBE", "TOPIC", name))) {
    return answer({ errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED });
  }
  if (groupId === "") {
    return answer({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: "GroupId can't be empty." });
  }
  const who = { clientId: call.header.clientId ?? "", clientHost: call.remoteHost };
  found.partition.shares.heartbeat(groupId, { memberId, memberEpoch, rackId, topics, ...who }, answer);
}

const listed = (assignment: NonNullable<ShareHeartbeatAnswer["assignment"]>) =>
  Array.from(assignment, ([topicId, partitions]) => ({ topicId, partitions: [...partitions] as PartitionIndex[] }));

export const shareGroupHeartbeatHandler = handler(
  shareGroupHeartbeat,
  { served: { min: 1, max: 1 } },
  onceRead(({ groupId }) => [groupId], beat),
);
