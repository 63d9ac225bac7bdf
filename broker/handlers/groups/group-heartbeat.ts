import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex, TopicId } from "#base/ids.ts";
import type { GroupPartition } from "../../groups/group-partition.ts";
import type { ShareGroupHeartbeatResponse } from "#protocol/apis/76-share-group-heartbeat.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup } from "./group-calls.ts";
import type { Call } from "../handler.ts";

/* The parts that ConsumerGroupHeartbeat (68) and ShareGroupHeartbeat (76) have in common. */

/** Partition numbers by topic, as the keys of a map or the elements of a set. */
export type MemberAssignment = ReadonlyMap<TopicId, { keys(): Iterable<number> }>;

/** The outcome of a heartbeat in either type of group. */
interface HeartbeatResult {
  readonly errorCode?: number;
  readonly errorMessage?: string | null;
  readonly memberEpoch?: number;
  readonly heartbeatIntervalMs?: number;
  /** Null if the assignment has not changed. */
  readonly assignment?: MemberAssignment | null;
}

/**
 * The error codes that members of both types of group handle. Most clients treat any other code as fatal, even a
 * transient one, so other codes are sent as COORDINATOR_NOT_AVAILABLE.
 */
export const HEARTBEAT_ERRORS: ReadonlySet<number> = new Set([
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

interface Heartbeat {
  readonly groupId: string;
  readonly memberId: string;
  /** Null if the subscription has not changed. */
  readonly subscribedTopicNames: readonly string[] | null;
}

interface GroupProtocol {
  /** The cluster's settings do not allow this type of group. */
  readonly isDisabled?: boolean;
  /** The error codes that the members handle. */
  readonly errorCodes: ReadonlySet<number>;
  /** Passes the authorized heartbeat to its group. */
  deliver(partition: GroupPartition, respond: (result: HeartbeatResult) => void): void;
}

/** Authorizes a heartbeat, delivers it to its group, and responds. Both APIs have the same response fields. */
export function handleHeartbeat(
  { broker, call }: { readonly broker: BrokerContext; readonly call: Call<ShareGroupHeartbeatResponse> },
  { groupId, memberId, subscribedTopicNames }: Heartbeat,
  protocol: GroupProtocol,
): void {
  const respond = ({ errorCode = 0, errorMessage = null, assignment = null, ...result }: HeartbeatResult): void =>
    call.answer({
      throttleTimeMs: 0,
      errorCode: protocol.errorCodes.has(errorCode) ? errorCode : kafkaErrors.COORDINATOR_NOT_AVAILABLE,
      errorMessage,
      memberId: errorCode === 0 ? memberId : null,
      memberEpoch: result.memberEpoch ?? 0,
      heartbeatIntervalMs: result.heartbeatIntervalMs ?? 0,
      assignment: assignment === null ? null : { topicPartitions: topicPartitionsOf(assignment) },
    });
  if (protocol.isDisabled === true) return respond({ errorCode: kafkaErrors.UNSUPPORTED_VERSION });
  const found = findGroup({ broker, call, operation: "READ" }, groupId, { mayBeUnnamed: true });
  if (found.kind === "refused") return respond({ errorCode: found.errorCode });
  if (!(subscribedTopicNames ?? []).every((name) => call.may("DESCRIBE", "TOPIC", name))) {
    return respond({ errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED });
  }
  if (groupId === "") {
    return respond({ errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: "GroupId can't be empty." });
  }
  protocol.deliver(found.partition, respond);
}

export const topicPartitionsOf = (assignment: MemberAssignment): { topicId: TopicId; partitions: PartitionIndex[] }[] =>
  Array.from(assignment, ([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions.keys()] as PartitionIndex[],
  }));
