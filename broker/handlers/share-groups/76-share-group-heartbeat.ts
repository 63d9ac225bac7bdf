import {
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
  shareGroupHeartbeat,
} from "#protocol/apis/76-share-group-heartbeat.ts";
import type { BrokerContext } from "../../context/context.ts";
import { onceRead } from "../groups/group-calls.ts";
import { HEARTBEAT_ERRORS, handleHeartbeat } from "../groups/group-heartbeat.ts";
import { type Call, handler } from "../handler.ts";

/*
 * ShareGroupHeartbeat: 1, at the group's coordinator.
 *
 * Behaviour: responds once the heartbeat's changes are committed to `__consumer_offsets`. A new member receives its
 * assignment in a later heartbeat, after the share coordinators have initialized the group's state in those partitions.
 */

function heartbeat(
  request: ShareGroupHeartbeatRequest,
  call: Call<ShareGroupHeartbeatResponse>,
  broker: BrokerContext,
): void {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames: topics } = request;
  const client = { clientId: call.header.clientId ?? "", clientHost: call.remoteHost };
  handleHeartbeat({ broker, call }, request, {
    errorCodes: HEARTBEAT_ERRORS,
    deliver: (partition, respond) =>
      partition.shares.heartbeat(groupId, { memberId, memberEpoch, rackId, topics, ...client }, respond),
  });
}

export const shareGroupHeartbeatHandler = handler(
  shareGroupHeartbeat,
  { served: { min: 1, max: 1 } },
  onceRead(({ groupId }) => [groupId], heartbeat),
);
