import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import type { BrokerShare } from "#contract/move-preview.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import {
  type PlanReassignmentsRequest,
  type PlanReassignmentsResponse,
  planReassignments,
  UNKNOWN_BYTES,
  type WireShare,
} from "#protocol/apis/32031-plan-reassignments.ts";
import { type Call, handler } from "../handler.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * PlanReassignments: 0, at any broker, from the controller. It requires DESCRIBE on the cluster and on every topic
 * that may move. A plan that silently omitted topics would not empty a broker that is to be removed.
 */

const wireShare = (share: BrokerShare): WireShare => ({
  ...share,
  sizeBytes: share.sizeBytes ?? UNKNOWN_BYTES,
  bytesPerSecond: share.bytesPerSecond ?? UNKNOWN_BYTES,
});

const empty = ({ errorCode, errorMessage }: Outcome): PlanReassignmentsResponse => ({
  throttleTimeMs: 0,
  errorCode,
  errorMessage,
  moves: [],
  copyBytes: 0,
  brokers: [],
});

/** Names no topic, so it does not reveal whether a topic exists. */
const TOPIC_DENIAL: Outcome = {
  errorCode: kafkaErrors.TOPIC_AUTHORIZATION_FAILED,
  errorMessage: "The plan requires the DESCRIBE permission on each topic that may move. Select topics with --topic.",
};

async function plan(
  { timeoutMs, ...selection }: PlanReassignmentsRequest,
  call: Call<PlanReassignmentsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const denial = clusterDenial(call, "DESCRIBE");
  if (denial !== null) return call.answer(empty(denial));
  const topics = new Set(selection.topics ?? broker.image.topics().map(({ name }) => name));
  const isDenied = (topic: string): boolean => !call.may("DESCRIBE", "TOPIC", topic);
  if (topics.values().some(isDenied)) return call.answer(empty(TOPIC_DENIAL));
  const response = await askController(broker, { kind: "planReassignments", ...selection }, timeoutMs);
  if (response.kind === "failed") return call.answer(empty(response));
  // The controller may know newer topics.
  if (response.moves.some(({ topic }) => !topics.has(topic) && isDenied(topic)))
    return call.answer(empty(TOPIC_DENIAL));
  call.answer({
    ...empty({ errorCode: kafkaErrors.NONE, errorMessage: null }),
    moves: response.moves.map((move) => ({ ...move, copyBytes: move.copyBytes ?? UNKNOWN_BYTES })),
    copyBytes: response.copyBytes ?? UNKNOWN_BYTES,
    brokers: response.brokers.map((one) => ({ ...one, before: wireShare(one.before), after: wireShare(one.after) })),
  });
}

export const planReassignmentsHandler = handler(planReassignments, { served: { min: 0, max: 0 } }, plan);
