import { kafkaErrors } from "#base/error-codes.ts";
import { type HeartbeatRequest, type HeartbeatResponse, heartbeat } from "#protocol/apis/12-heartbeat.ts";
import type { BrokerContext } from "../../context/context.ts";
import { findGroup } from "./group-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * Heartbeat: 0–4, at the group's coordinator.
 *
 * Behaviour: REBALANCE_IN_PROGRESS asks the member to join again. A coordinator that is still reading the group answers
 * without an error, like Kafka's: the member's session begins when the group was read.
 */

function beat(request: HeartbeatRequest, call: Call<HeartbeatResponse>, broker: BrokerContext): void {
  const { groupId, memberId, generationId, groupInstanceId: instanceId } = request;
  const found = findGroup({ broker, call, operation: "READ" }, groupId);
  const errorCode =
    found.kind === "refused"
      ? problemOf(found.errorCode)
      : found.partition.heartbeat(groupId, { memberId, instanceId, generationId });
  call.answer({ throttleTimeMs: 0, errorCode });
}

const problemOf = (errorCode: number): number =>
  errorCode === kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS ? 0 : errorCode;

export const heartbeatHandler = handler(heartbeat, { served: { min: 0, max: 4 } }, beat);
