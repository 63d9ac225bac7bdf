import { CLUSTER_NAME, type Operation } from "#contract/acls.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { ApiCall } from "./api-call.ts";
import {
  forbidden,
  isApiError,
  partitionNotFound,
  type ApiError,
  topicNotFound,
  unprocessable,
  serviceUnavailable,
} from "./api-error.ts";
import type { Caller } from "./callers.ts";

/** The names of all topics that a visitor may see, without internal ones: Kafka's tools do not list those either. */
export const listedTopics = (broker: BrokerContext, caller: Caller): string[] =>
  broker.image
    .topics()
    .map(({ name }) => name)
    .filter((name) => !isInternalTopic(name) && caller.sees("DESCRIBE", "TOPIC", name))
    .sort();

/** The topic of a path. A visitor without the right for it does not learn whether the topic exists. */
export function topicNamed(
  broker: BrokerContext,
  { params, caller }: Pick<ApiCall, "params" | "caller">,
  operation: Operation = "DESCRIBE",
): TopicRow | ApiError {
  const name = params["topic"]!;
  if (!caller.may(operation, "TOPIC", name)) return forbidden(operation, `topic ${name}`);
  return broker.image.topicByName(name) ?? topicNotFound();
}

/** The topic to write to. It is created if there is none, where `auto.create.topics.enable` allows that. */
export async function topicToWrite(
  broker: BrokerContext,
  { params, caller }: Pick<ApiCall, "params" | "caller">,
): Promise<TopicRow | ApiError> {
  const name = params["topic"]!;
  const known = topicNamed(broker, { params, caller }, "WRITE");
  if (!isApiError(known) || known.status === 403) return known;
  if (topicNameProblem(name) !== null || !broker.config().autoCreateTopicsEnable) return known;
  const mayCreate = caller.sees("CREATE", "CLUSTER", CLUSTER_NAME) || caller.may("CREATE", "TOPIC", name);
  if (!mayCreate) return forbidden("CREATE", `topic ${name}`);
  const failures = await broker.autoCreator.createWithReasons([name], broker.access?.requesterOf(caller.identity));
  const { violatedLimit, errorMessage } = failures.get(name) ?? {};
  if (violatedLimit !== undefined) return unprocessable(`POLICY_VIOLATION: ${errorMessage}`);
  // Another client may have created the topic, which then is not the tenant's.
  const created = topicNamed(broker, { params, caller }, "WRITE");
  return !isApiError(created) || created.status === 403
    ? created
    : serviceUnavailable("the topic cannot be created now");
}

/** The partition whose number stands in a path. */
export function partitionNamed(broker: BrokerContext, topic: TopicRow, text: string): number | ApiError {
  const partition = /^\d{1,10}$/.test(text) ? Number(text) : -1;
  return broker.image.partitions(topic.topicId)[partition] === undefined ? partitionNotFound() : partition;
}

/** The partitions of a topic that can be written to now. */
export const partitionsWithLeader = (broker: BrokerContext, topic: TopicRow): number[] =>
  broker.image
    .partitions(topic.topicId)
    .filter(({ leader }) => leader >= 0 && broker.image.isAlive(leader))
    .map(({ partition }) => partition);
