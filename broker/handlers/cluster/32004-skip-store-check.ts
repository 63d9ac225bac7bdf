import { kafkaErrors } from "#base/error-codes.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import { askController } from "../../context/controller-calls.ts";
import type { BrokerContext } from "../../context/context.ts";
import {
  ALL_PARTITIONS,
  type SkipStoreCheckRequest,
  type SkipStoreCheckResponse,
  skipStoreCheck,
} from "#protocol/apis/32004-skip-store-check.ts";
import { type Call, handler } from "../handler.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * SkipStoreCheck: 0, at any broker. The controller decides. Like an unclean election, it requires ALTER on the cluster.
 */

const NO_TOPIC = {
  kind: "failed",
  errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: "The topic does not exist.",
} as const;

async function skip(
  request: SkipStoreCheckRequest,
  call: Call<SkipStoreCheckResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { topic, validateOnly, timeoutMs } = request;
  const partition = request.partition === ALL_PARTITIONS ? null : request.partition;
  const response =
    clusterDenial(call, "ALTER") ??
    (topicNameProblem(topic) === null
      ? await askController(broker, { kind: "skipStoreCheck", topic, partition, validateOnly }, timeoutMs)
      : NO_TOPIC);
  const { errorCode, errorMessage } = response;
  const partitions = response.kind === "failed" ? [] : response.partitions;
  call.answer({ throttleTimeMs: 0, errorCode, errorMessage, partitions });
}

export const skipStoreCheckHandler = handler(skipStoreCheck, { served: { min: 0, max: 0 } }, skip);
