import { kafkaErrors } from "#base/error-codes.ts";
import type { Group } from "../../groups/classic/group-state.ts";
import {
  type DescribeGroupsRequest,
  type DescribeGroupsResponse,
  describeGroups,
} from "#protocol/apis/15-describe-groups.ts";
import { operationsOn } from "../shared/authorized-operations.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";
import type { Purpose } from "../shared/leaders.ts";

/*
 * DescribeGroups: 0–6, at the groups' coordinator.
 *
 * Behaviour: a group that does not exist, or is of another kind, is Dead, and from v6 on has GROUP_ID_NOT_FOUND. The
 * metadata of members is empty until the group is Stable: only then it has chosen one of their protocols.
 */

type Described = DescribeGroupsResponse["groups"][number];

const NOT_FOUND_SINCE = 6;

function describe(request: DescribeGroupsRequest, call: Call<DescribeGroupsResponse>, broker: BrokerContext): void {
  const groups = [...new Set(request.groups)].map((groupId) => {
    const described = describeOne({ broker, call, operation: "DESCRIBE" }, groupId, call.header.apiVersion);
    const isShown = request.includeAuthorizedOperations && described.errorCode === 0;
    return isShown ? { ...described, authorizedOperations: operationsOn(call, "GROUP", groupId) } : described;
  });
  call.answer({ throttleTimeMs: 0, groups });
}

function describeOne(purpose: Purpose, groupId: string, version: number): Described {
  const found = findGroup(purpose, groupId, { mayBeUnnamed: true });
  if (found.kind === "refused") return without(groupId, { errorCode: found.errorCode });
  const group = found.partition.group(groupId);
  if (group !== undefined) return told(group);
  if (version < NOT_FOUND_SINCE) return without(groupId, { errorCode: 0, groupState: "Dead" });
  const isThere = found.partition.kindOf(groupId) !== null;
  const errorMessage = isThere ? `Group ${groupId} is not a classic group.` : `Group ${groupId} not found.`;
  return without(groupId, { errorCode: kafkaErrors.GROUP_ID_NOT_FOUND, errorMessage, groupState: "Dead" });
}

const without = (groupId: string, of: Pick<Described, "errorCode"> & Partial<Described>): Described => ({
  groupId,
  groupState: "",
  protocolType: "",
  protocolData: "",
  members: [],
  ...of,
});

function told(group: Group): Described {
  const protocol = group.state === "Stable" ? (group.protocol ?? "") : "";
  return {
    errorCode: 0,
    groupId: group.id,
    groupState: group.state,
    protocolType: group.protocolType ?? "",
    protocolData: protocol,
    members: group.members.map((member) => ({
      memberId: member.id,
      groupInstanceId: member.parts.instanceId,
      clientId: member.parts.clientId,
      clientHost: member.parts.clientHost,
      memberMetadata: member.metadataFor(protocol),
      memberAssignment: member.assignment,
    })),
  };
}

export const describeGroupsHandler = handler(
  describeGroups,
  { served: { min: 0, max: 6 } },
  onceRead(({ groups }) => groups, describe),
);
