import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { type SkipDamagedRequest, type SkipDamagedResponse, skipDamaged } from "#protocol/apis/32001-skip-damaged.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";

/*
 * SkipDamaged: 0, at any broker. The controller decides. Like an unclean election, it requires ALTER on the cluster.
 */

const NO_PARTITION = {
  kind: "failed",
  errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: "The partition does not exist.",
} as const;

const DECLARED_MAX = 1000;
const INVALID_BROKERS = {
  kind: "failed",
  errorCode: kafkaErrors.INVALID_REQUEST,
  errorMessage: `The brokers to declare lost must be at most ${DECLARED_MAX} broker ids.`,
} as const;

async function skip(
  request: SkipDamagedRequest,
  call: Call<SkipDamagedResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { topic, partition, validateOnly, timeoutMs } = request;
  const declaredLost = request.declaredLost as BrokerId[];
  const response =
    clusterDenial(call, "ALTER") ??
    (declaredLost.length > DECLARED_MAX || declaredLost.some((id) => id < 0) ? INVALID_BROKERS : null) ??
    (topicNameProblem(topic) !== null || partition < 0
      ? NO_PARTITION
      : await askController(broker, { kind: "skipDamaged", topic, partition, validateOnly, declaredLost }, timeoutMs));
  const { errorCode, errorMessage } = response;
  call.answer({
    throttleTimeMs: 0,
    errorCode,
    errorMessage,
    ranges: response.kind === "failed" ? [] : response.ranges,
  });
}

export const skipDamagedHandler = handler(skipDamaged, { served: { min: 0, max: 0 } }, skip);
