import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { EARLIEST, LATEST } from "../../peers/offset-request.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { type ApiCall, ok, type Reply } from "./api-call.ts";
import type { ApiContext } from "./api-context.ts";
import { offsetsAt } from "./offsets-at.ts";
import { isApiError, type ApiError } from "./api-error.ts";
import { listedTopics, partitionNamed, topicNamed } from "./topics.ts";

export const listTopics = ({ broker }: ApiContext, { caller }: ApiCall): Reply => ok(listedTopics(broker, caller));

export const listBrokers = ({ broker }: ApiContext): Reply =>
  ok({
    brokers: broker.image
      .brokers()
      .filter(({ isFenced }) => !isFenced)
      .map(({ id }) => id),
  });

export async function showTopic({ broker, peers }: ApiContext, call: ApiCall): Promise<Reply> {
  const topic = topicNamed(broker, call);
  if (isApiError(topic)) return topic;
  // Before the first `await`, so that its time counts for the time slice.
  const partitions = broker.image.partitions(topic.topicId).map(partitionOf);
  const asked = await peers.ask(broker.brokerId, {
    api: describeConfigs,
    version: 4,
    timeoutMs: 0,
    body: {
      resources: [{ resourceType: resourceTypes.topic, resourceName: topic.name, configurationKeys: null }],
      includeSynonyms: false,
      includeDocumentation: false,
    },
  });
  const isShown = call.caller.sees("DESCRIBE_CONFIGS", "TOPIC", topic.name);
  const described = asked.kind === "answered" && isShown ? (asked.body.results[0]?.configs ?? []) : [];
  const configs = Object.fromEntries(described.map(({ name, value }) => [name, value]));
  return ok({ name: topic.name, configs, partitions });
}

const partitionOf = ({ partition, leader, replicas, isr }: PartitionRow): object => ({
  partition,
  leader,
  replicas: replicas.map((broker) => ({ broker, leader: broker === leader, in_sync: isr.includes(broker) })),
});

export function listPartitions({ broker }: ApiContext, call: ApiCall): Reply {
  const topic = topicNamed(broker, call);
  return isApiError(topic) ? topic : ok(broker.image.partitions(topic.topicId).map(partitionOf));
}

export function showPartition({ broker }: ApiContext, call: ApiCall): Reply {
  const place = placeOf({ broker }, call);
  return isApiError(place) ? place : ok(partitionOf(broker.image.partitions(place.topic.topicId)[place.partition]!));
}

export async function showOffsets(api: ApiContext, call: ApiCall): Promise<Reply> {
  const place = placeOf(api, call);
  if (isApiError(place)) return place;
  const at = { topic: place.topic, partitions: [place.partition] };
  const begin = await offsetsAt(api, { ...at, timestamp: EARLIEST });
  if (isApiError(begin)) return begin;
  const end = await offsetsAt(api, { ...at, timestamp: LATEST });
  return isApiError(end) ? end : ok({ beginning_offset: begin[0], end_offset: end[0] });
}

function placeOf(
  { broker }: Pick<ApiContext, "broker">,
  call: ApiCall,
): { readonly topic: TopicRow; readonly partition: number } | ApiError {
  const topic = topicNamed(broker, call);
  if (isApiError(topic)) return topic;
  const partition = partitionNamed(broker, topic, call.params["partition"]!);
  return isApiError(partition) ? partition : { topic, partition };
}
