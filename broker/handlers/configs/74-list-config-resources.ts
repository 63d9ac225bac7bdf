import { kafkaErrors } from "#base/error-codes.ts";
import { type ListConfigResourcesResponse, listConfigResources } from "#protocol/apis/74-list-config-resources.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import { isResourceType } from "./config-resources.ts";
import type { BrokerContext } from "../../context/context.ts";
import { handler } from "../handler.ts";

/*
 * ListConfigResources: 0–1, at any broker.
 *
 * Behaviour: lists all topics and brokers, with or without settings, and the groups that have settings of their own.
 * Kafka's other types (broker loggers, client metrics) have no settings here, and none are listed. Types that Kafka
 * does not have are refused with UNSUPPORTED_VERSION.
 */

type Resource = ListConfigResourcesResponse["configResources"][number];

const TYPES_SINCE = 1;

export const listConfigResourcesHandler = handler(
  listConfigResources,
  { served: { min: 0, max: 1 } },
  ({ resourceTypes: named }, call, broker) => {
    const all = named.length === 0 ? Object.values<number>(resourceTypes) : named;
    const asked = call.header.apiVersion < TYPES_SINCE ? [resourceTypes.clientMetrics] : all;
    const denial = clusterDenial(call, "DESCRIBE_CONFIGS");
    if (denial !== null) return call.answer({ throttleTimeMs: 0, errorCode: denial.errorCode, configResources: [] });
    const isKnown = asked.every(isResourceType);
    call.answer({
      throttleTimeMs: 0,
      errorCode: isKnown ? 0 : kafkaErrors.UNSUPPORTED_VERSION,
      configResources: isKnown ? resourcesOf(broker, asked) : [],
    });
  },
);

function resourcesOf(broker: BrokerContext, types: readonly number[]): Resource[] {
  const { topic, broker: ofBrokers, group } = resourceTypes;
  const topics = types.includes(topic) ? broker.image.topics() : [];
  const brokers = types.includes(ofBrokers) ? broker.image.brokers() : [];
  const groups = types.includes(group) ? [...broker.image.groupConfigs.keys()] : [];
  return [
    ...topics.map(({ name }) => ({ resourceName: name, resourceType: topic })),
    ...brokers.map(({ id }) => ({ resourceName: String(id), resourceType: ofBrokers })),
    ...groups.map((id) => ({ resourceName: id, resourceType: group })),
  ];
}
