import { type LeaveGroupRequest, type LeaveGroupResponse, leaveGroup } from "#protocol/apis/13-leave-group.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * LeaveGroup: 0–5, at the group's coordinator.
 *
 * Behaviour: from v3 on a request names several members, and each gets an error code of its own. Static members are
 * named by their instance ids; their member ids may be left out. In a group of KIP-848 this is answered once it is
 * committed that they have left.
 */

type Left = LeaveGroupResponse["members"][number];

const SEVERAL_SINCE = 3;

function leave(request: LeaveGroupRequest, call: Call<LeaveGroupResponse>, broker: BrokerContext): void {
  const { groupId } = request;
  const found = findGroup({ broker, call, operation: "READ" }, groupId);
  if (found.kind === "refused") {
    return call.answer({ throttleTimeMs: 0, errorCode: found.errorCode, members: [] });
  }
  if (call.header.apiVersion < SEVERAL_SINCE) {
    return found.partition.leave(groupId, { memberId: request.memberId, instanceId: null }, (errorCode) =>
      call.answer({ throttleTimeMs: 0, errorCode, members: [] }),
    );
  }
  const leaving = request.members.map(({ memberId, groupInstanceId }) => {
    const { promise, resolve } = Promise.withResolvers<Left>();
    found.partition.leave(groupId, { memberId, instanceId: groupInstanceId }, (errorCode) =>
      resolve({ memberId, groupInstanceId, errorCode }),
    );
    return promise;
  });
  Promise.all(leaving)
    .then((members) => call.answer({ throttleTimeMs: 0, errorCode: 0, members }))
    .catch((error: unknown) => call.fail(error));
}

export const leaveGroupHandler = handler(
  leaveGroup,
  { served: { min: 0, max: 5 } },
  onceRead(({ groupId }) => [groupId], leave),
);
