import type { TopicState } from "./cluster-state.ts";
import type { Setting } from "./settings.ts";

const OBJECT_NAME = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
const CLUSTER_NAME = /^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$/;
/** Words that YAML 1.1, which kubectl reads, takes for booleans or null. */
const KEYWORD = /^(y|n|yes|no|on|off|true|false|null)$/i;
/** These list broker ids, and last only as long as a reassignment. */
const THROTTLED_REPLICAS = /\.throttled\.replicas$/;
const MIN_ISR = "min.insync.replicas";

const scalar = (text: string): string =>
  /^[a-z][\w.-]*$/i.test(text) && !KEYWORD.test(text) ? text : JSON.stringify(text);

/** Kubernetes allows neither upper case nor `_` in names. */
function objectNameFor(topic: string): string {
  if (OBJECT_NAME.test(topic)) return topic;
  const words = topic.toLowerCase().match(/[a-z0-9]+/g);
  return words?.join("-") ?? "topic";
}

/** While a partition is reassigned, it lists its old and its new replicas. */
export const replicationFactorOf = ({ partitions }: Pick<TopicState, "partitions">): number =>
  partitions.reduce(
    (least, { replicas, adding = [] }) => Math.min(least, replicas.length - adding.length),
    partitions[0]?.replicas.length ?? 0,
  );

/** The Topic resource that creates the topic with its own settings. */
export function topicYaml(
  topic: Pick<TopicState, "name" | "partitions" | "owner">,
  settings: readonly Pick<Setting, "key" | "value" | "source">[],
  clusterName: string,
): string {
  const name = topic.owner?.split("/").at(-1) ?? objectNameFor(topic.name);
  const cluster = clusterName.split("/").at(-1)!;
  const factor = replicationFactorOf(topic);
  const config = settings.flatMap(({ key, value, source }) => {
    if (source !== "topic" || value === null || THROTTLED_REPLICAS.test(key)) return [];
    // Brokers cap the value at the replication factor; the CRD rejects a greater one.
    if (key === MIN_ISR && Number(value) > factor) return [`    ${key}: "${factor}" # capped at replicationFactor`];
    return [`    ${scalar(key)}: ${scalar(value)}`];
  });
  const lines = [
    "apiVersion: tidemark.dev/v1alpha1",
    "kind: Topic",
    "metadata:",
    `  name: ${scalar(name)}`,
    "spec:",
    "  clusterRef:",
    `    name: ${CLUSTER_NAME.test(cluster) ? scalar(cluster) : "my-cluster # the name of your Cluster"}`,
    ...(name === topic.name ? [] : [`  topicName: ${scalar(topic.name)}`]),
    `  partitions: ${topic.partitions.length}`,
    `  replicationFactor: ${factor}`,
    ...(config.length === 0 ? [] : ["  config:", ...config]),
  ];
  return `${lines.join("\n")}\n`;
}
