/* kafka-topics.sh. Scripts search its output, so the lines have Kafka's format. */
import { TidemarkError } from "#base/errors.ts";
import { topicIdText } from "#base/topic-id-text.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { configsOf } from "../../client/admin/config-requests.ts";
import { requestTopic } from "../../client/admin/topic-requests.ts";
import type { ClusterMetadata } from "../../client/kafka-client.ts";
import { assignments } from "../terminal/key-values.ts";
import { type Options, parseOptions, positiveInteger, reject, valueOf } from "./options.ts";
import { CLIENT_OPTIONS, withCluster } from "./with-cluster.ts";

type Topic = ClusterMetadata["topics"][number];

const ACCEPTED = {
  ...CLIENT_OPTIONS,
  create: "flag",
  list: "flag",
  describe: "flag",
  topic: "value",
  partitions: "value",
  "replication-factor": "value",
  config: "list",
  "if-not-exists": "flag",
} as const;
const ACTIONS = ["create", "list", "describe"];
const CREATE_OPTIONS = ["partitions", "replication-factor", "config", "if-not-exists"];
const DEFAULT_CONFIG_SOURCE = 5;

function advice(option: string): string {
  if (option === "delete" || option === "if-exists") return "tidemark topics delete TOPIC";
  if (option === "alter") return "tidemark topics grow TOPIC --partitions N";
  if (option === "delete-config") return "tidemark configs unset KEY --topic TOPIC";
  if (option === "replica-assignment") return "tidemark reassign --help";
  if (option === "version") return "tidemark --version";
  if (option === "exclude-internal") return "tidemark topics list";
  return option.endsWith("-partitions") ? "tidemark topics show" : "tidemark topics --help";
}

function create(options: Options): Promise<string[]> {
  const name = valueOf(options, "topic") ?? reject("--create requires --topic");
  const count = (option: string, max: number): number | null => {
    const text = valueOf(options, option);
    return text === undefined ? null : positiveInteger(text, { name: `--${option}`, max });
  };
  const topic = {
    name,
    partitions: count("partitions", 2 ** 31 - 1),
    replicationFactor: count("replication-factor", 2 ** 15 - 1),
    configs: assignments(options.get("config") ?? []),
  };
  return withCluster(options, async (client) => {
    const isNew = await requestTopic(client, topic, { ifNotExists: options.has("if-not-exists") });
    // The next command of a script must find the topic.
    await client.createdPartitions(name);
    return isNew ? [`Created topic ${name}.`] : [];
  });
}

/** For `--list` and `--describe`, Kafka reads `--topic` as regular expressions, separated by commas. */
function patternOf(text = ".*"): RegExp {
  try {
    return new RegExp(`^(?:${text.replaceAll(/[\s"']/g, "").replaceAll(",", "|")})$`);
  } catch {
    return reject(`--topic must be a topic name or a regular expression, not "${text}"`);
  }
}

async function topicsMatching(client: AdminClient, pattern: RegExp): Promise<Topic[]> {
  const { topics } = await client.call((kafka) => kafka.metadata(null));
  return topics.filter(({ name }) => pattern.test(name!)).sort((a, b) => (a.name! < b.name! ? -1 : 1));
}

async function description(client: AdminClient, { name, topicId, partitions }: Topic): Promise<string[]> {
  const configs = (await configsOf(client, { kind: "topic", name: name! }))
    .filter(({ configSource }) => configSource !== DEFAULT_CONFIG_SOURCE)
    .map((config) => `${config.name}=${config.value}`);
  const summary = [
    `Topic: ${name}`,
    `TopicId: ${topicIdText(topicId)}`,
    `PartitionCount: ${partitions.length}`,
    `ReplicationFactor: ${partitions[0]?.replicaNodes.length ?? 0}`,
    `Configs: ${configs.join()}`,
  ];
  const rows = partitions
    .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
    .map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => [
      `\tTopic: ${name}`,
      `Partition: ${partitionIndex}`,
      `Leader: ${leaderId < 0 ? "none" : leaderId}`,
      `Replicas: ${replicaNodes.join()}`,
      `Isr: ${isrNodes.join()}`,
    ]);
  return [summary, ...rows].map((cells) => cells.join("\t"));
}

export function topics(args: readonly string[]): Promise<string[]> {
  const options = parseOptions(args, { accepted: ACCEPTED, advice });
  const [action, ...others] = ACTIONS.filter((name) => options.has(name));
  if (action === undefined || others.length > 0) reject("specify exactly one of --create, --list and --describe");
  if (action === "create") return create(options);
  const misplaced = CREATE_OPTIONS.find((name) => options.has(name));
  if (misplaced !== undefined) reject(`--${misplaced} requires --create`);
  const named = valueOf(options, "topic");
  const pattern = patternOf(named);
  return withCluster(options, async (client) => {
    const found = await topicsMatching(client, pattern);
    if (action === "list") return found.map(({ name }) => name!);
    if (named !== undefined && found.length === 0) {
      throw new TidemarkError("REFUSED", `Topic '${named}' does not exist as expected`);
    }
    const lines: string[][] = [];
    for (const topic of found) lines.push(await description(client, topic));
    return lines.flat();
  });
}
