import { kafkaErrors } from "#base/error-codes.ts";
import { type SyncGroupRequest, type SyncGroupResponse, syncGroup } from "#protocol/apis/14-sync-group.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup, onceRead } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * SyncGroup: 0–5, at the group's coordinator.
 *
 * Behaviour: the group's leader sends the assignments. Members are answered when these are committed to
 * `__consumer_offsets`. From v5 on a member has to name the protocol type and the protocol (KIP-559).
 */

const NAMES_PROTOCOL_SINCE = 5;

function sync(request: SyncGroupRequest, call: Call<SyncGroupResponse>, broker: BrokerContext): void {
  const { groupId, groupInstanceId: instanceId, protocolType, protocolName } = request;
  const refuse = (errorCode: number): void =>
    call.answer({ throttleTimeMs: 0, errorCode, assignment: new Uint8Array(0) });
  const found = findGroup({ broker, call, operation: "READ" }, groupId);
  if (found.kind === "refused") return refuse(found.errorCode);
  const namesProtocol = protocolType !== null && protocolName !== null;
  if (call.header.apiVersion >= NAMES_PROTOCOL_SINCE && !namesProtocol) {
    return refuse(kafkaErrors.INCONSISTENT_GROUP_PROTOCOL);
  }
  found.partition.sync(groupId, { ...request, instanceId }, (answer) => call.answer({ throttleTimeMs: 0, ...answer }));
}

export const syncGroupHandler = handler(
  syncGroup,
  { served: { min: 0, max: 5 } },
  onceRead(({ groupId }) => [groupId], sync),
);
