import { isTidemarkError } from "#base/errors.ts";
import { type Check, flag, isObject, nullable, object, oneOf } from "#base/shape.ts";
import { requestDeletion, requestPartitions, requestTopic } from "../../../client/admin/topic-requests.ts";
import { LAG_GROUPS_MAX, PARTITIONS_MAX, REPLICAS_MAX } from "../../api/topics.ts";
import { needing } from "../authorization.ts";
import { change, query, type Route } from "../route.ts";
import { anyOf, countUpTo, listUpTo, matching, protocolText } from "../input-checks.ts";
import { topicLags } from "./lags.ts";
import { partitionDetails } from "./partitions.ts";
import { changeSetting, clusterWideSettings, describeSettings } from "./settings.ts";

const CONFIGS_MAX = 128;

const name = protocolText;
const configs: Check = (value) => isObject(value) && listUpTo(2 * CONFIGS_MAX, name)(Object.entries(value).flat());
const brokerId = matching(/^[0-9]{0,10}$/);
const resource = anyOf(object({ kind: oneOf("topic"), name }), object({ kind: oneOf("broker"), name: brokerId }));
const settingChange = object({ resource, key: name, value: nullable(name), isConfirmed: flag });
const groups = listUpTo(LAG_GROUPS_MAX, object({ id: name, type: oneOf("classic", "consumer", "share") }));
const newTopic = object({
  name,
  partitions: nullable(countUpTo(PARTITIONS_MAX)),
  replicationFactor: nullable(countUpTo(REPLICAS_MAX)),
  configs,
});

const onTopic = (operation: string, topic: string) => [{ operation, resource: "topic", name: topic }] as const;

export const topicsRoutes: readonly Route[] = [
  query("topics.partitions", object({ name, mayDescribeCluster: flag }), (input, { viewer }) =>
    partitionDetails(viewer, input.name, input.mayDescribeCluster ? "log-dirs" : "details"),
  ),

  query("topics.lags", object({ name, groups }), topicLags),

  change("topics.create", newTopic, async (topic, { viewer }) => {
    await needing(viewer, onTopic("CREATE", topic.name), () => requestTopic(viewer.admin, topic));
    // Apache Kafka responds before its brokers list the topic. The topic exists even if this lookup is denied.
    await viewer.admin.createdPartitions(topic.name).catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
    });
    return null;
  }),

  change("topics.grow", object({ name, partitions: countUpTo(PARTITIONS_MAX) }), async (input, { viewer }) => {
    await needing(viewer, onTopic("ALTER", input.name), () =>
      requestPartitions(viewer.admin, input.name, input.partitions),
    );
    return null;
  }),

  change("topics.delete", object({ name }), async (input, { viewer }) => {
    await needing(viewer, onTopic("DELETE", input.name), () => requestDeletion(viewer.admin, input.name));
    return null;
  }),

  query("settings.describe", object({ resource }), (input, { viewer }) => describeSettings(viewer, input.resource)),

  query("settings.clusterWide", object({}), async () => clusterWideSettings()),

  change("settings.change", settingChange, (input, { viewer }) => changeSetting(viewer, input)),
];
