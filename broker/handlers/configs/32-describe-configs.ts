import { kafkaErrors } from "#base/error-codes.ts";
import {
  configTypeNumbers,
  type DescribedConfig,
  describeBrokerConfig,
  describeGroupConfig,
  describeTopicConfig,
} from "#contract/config-description.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { topicNameProblem } from "#contract/topic-name.ts";
import {
  type DescribeConfigsRequest,
  type DescribeConfigsResponse,
  describeConfigs,
} from "#protocol/apis/32-describe-configs.ts";
import { deduplicated } from "../shared/deduplicate.ts";
import { configDenial, isResourceType, resourceKind, unknownResourceType } from "./config-resources.ts";
import { withEffectiveMinIsr } from "./effective-min-isr.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";

/*
 * DescribeConfigs: 1–4, of topics, brokers and groups, at any broker.
 *
 * Behaviour: lists every key with the value in force, the source of the value, and the other settings that would count
 * without it. A broker is named by its id; "" names the dynamic settings of all brokers. No value is secret. Kafka's
 * other types (broker loggers, client metrics) have no settings here.
 */

type Asked = DescribeConfigsRequest["resources"][number];
type Result = DescribeConfigsResponse["results"][number];
type Detail = Pick<DescribeConfigsRequest, "includeSynonyms" | "includeDocumentation">;

export const describeConfigsHandler = handler(
  describeConfigs,
  { served: { min: 1, max: 4 } },
  (request, call, broker) => {
    const results = resourcesOnce(request.resources).map((asked) => describe({ broker, call }, asked, request));
    call.answer({ throttleTimeMs: 0, results });
  },
);

/** Null for all keys. As in Kafka, an empty list also requests all keys. */
const keysOf = ({ configurationKeys }: Asked): readonly string[] | null =>
  configurationKeys?.length === 0 ? null : configurationKeys;

/** The answer to an entry that names its keys grows with the entry. */
const resourcesOnce = (resources: readonly Asked[]): Asked[] =>
  deduplicated(resources, (asked) => (keysOf(asked) === null ? `${asked.resourceType} ${asked.resourceName}` : null));

function describe(
  { broker, call }: { broker: BrokerContext; call: Call<unknown> },
  asked: Asked,
  detail: Detail,
): Result {
  const { resourceType, resourceName } = asked;
  const described = configDenial(call, "DESCRIBE_CONFIGS", asked) ?? configsOf(broker, resourceType, resourceName);
  if ("errorCode" in described) return refusalOf(asked, described);
  const keys = keysOf(asked);
  const wanted = described.filter(({ name }) => keys === null || keys.includes(name));
  const configs = wanted.map((config) => entry(config, detail));
  return { errorCode: 0, errorMessage: null, resourceType, resourceName, configs };
}

function refusalOf({ resourceType, resourceName }: Asked, { errorCode, errorMessage }: Outcome): Result {
  return { errorCode, errorMessage, resourceType, resourceName, configs: [] };
}

function configsOf(broker: BrokerContext, type: number, name: string): DescribedConfig[] | Outcome {
  switch (resourceKind(type)) {
    case "topic":
      return topicConfigs(broker, name);
    case "broker":
      if (name !== "" && !broker.image.brokers().some(({ id }) => String(id) === name)) {
        const errorMessage = `broker "${name}" does not exist; specify a broker id, or "" for all brokers`;
        return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage };
      }
      return describeBrokerConfig(name, broker.layersOf(name));
    case "group":
      if (name === "")
        return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: "the group id must not be empty" };
      // A group that does not exist has settings all the same: those that it would begin with.
      return describeGroupConfig(
        broker.image.groupConfigs.get(name)?.config ?? {},
        broker.layersOf(String(broker.brokerId)),
      );
    case undefined:
      // Kafka has settings for the other types. Here there are none.
      if (isResourceType(type)) return [];
      return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: unknownResourceType(type) };
  }
}

function topicConfigs(broker: BrokerContext, name: string): DescribedConfig[] | Outcome {
  const problem = topicNameProblem(name);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_TOPIC_EXCEPTION, errorMessage: problem };
  const topic = broker.image.topicByName(name);
  if (topic !== undefined) {
    const isTiered = topic.tiering?.isEnabled === true;
    const rows = [...broker.image.partitions(topic.topicId)];
    const configs = describeTopicConfig(topic.config, broker.layersOf(String(broker.brokerId)), isTiered);
    return configs.map((config) => withEffectiveMinIsr(config, rows));
  }
  return { errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: `topic ${name} does not exist` };
}

const entry = (config: DescribedConfig, detail: Detail): Result["configs"][number] => ({
  name: config.name,
  value: config.value,
  readOnly: config.isReadOnly,
  configSource: config.source,
  isSensitive: false,
  synonyms: detail.includeSynonyms ? config.synonyms : [],
  configType: configTypeNumbers[config.key.type],
  documentation: detail.includeDocumentation ? config.key.doc : null,
});
