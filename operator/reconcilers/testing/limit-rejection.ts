import { topicId } from "#base/ids.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import { decide } from "../../../controller/machine/decide.ts";
import type { Event } from "../../../controller/machine/events.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, stateOf } from "../../../controller/machine/state.ts";
import { violationIn } from "../admin-outcome.ts";

function eventOf(request: AdminRequest): Event | null {
  if (request.kind === "createPartitions") return { kind: "partitionsCreateRequested", request, start: 0 };
  if (request.kind === "alterConfigs") return { kind: "configsAlterRequested", request };
  if (request.kind === "ownTopics") return { kind: "topicsOwnRequested", request };
  if (request.kind === "setReplicationFactor") return { kind: "replicationFactorRequested", request, countMax: 0 };
  if (request.kind !== "createTopics") return null;
  const topicIds = request.topics.map((_, at) => topicId(String(at).padStart(32, "f")));
  return { kind: "topicsCreateRequested", request, topicIds, start: 0 };
}

/** The response of the real state machine, if it rejects the request for a tenant's limit. */
export function limitRejection(
  { topics, partitions }: ControllerStatus,
  { request, tenancy }: { request: AdminRequest; tenancy: Tenancy | null },
): AdminResponse | null {
  const event = eventOf(request);
  if (event === null || tenancy === null || tenancy.limits.length === 0) return null;
  const config = { "default.replication.factor": "3" };
  const state = { ...stateOf({ ...EMPTY_STORED_STATE, topics, partitions }, FIRST_VERSION, config), tenancy };
  const { answer } = decide(state, event);
  return answer.kind === "admin" && violationIn(answer.response) !== null ? answer.response : null;
}
