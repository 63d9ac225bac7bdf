import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { ConfigSource } from "#contract/config-description.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import { MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { AdminClient, type ClusterView } from "../../client/admin/admin-client.ts";
import { type ConfigEntry, configsOf } from "../../client/admin/config-requests.ts";
import { KafkaError } from "../../client/errors.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { type Fact, Unknown } from "./check.ts";
import { readFact } from "./read-fact.ts";

export interface TopicFacts {
  readonly name: string;
  /** The replicas of each partition. */
  readonly assignments: readonly (readonly number[])[];
  readonly minIsr: number;
  /** The sources of the settings that must all go before the topic is synced. Empty if it is synced. */
  readonly unsyncedBy: readonly ConfigSource[];
  readonly allowsUncleanElection: boolean;
}

export interface Disk {
  readonly broker: number;
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** What the brokers report over the Kafka protocol, on Kubernetes and on one machine. */
export interface BrokerFacts {
  /** By live broker. */
  readonly racks: Fact<ReadonlyMap<number, string | null>>;
  readonly topics: Fact<readonly TopicFacts[]>;
  /** Of one live broker. */
  readonly config: Fact<ReadonlyMap<string, string | null>>;
  readonly disks: Fact<readonly Disk[]>;
}

interface Reading {
  readonly deadline: AbortSignal;
  /** According to the controller. Metadata silently omits the topics that a user may not describe. */
  readonly topicCount: Fact<number>;
  readonly hasAuthorizer: boolean;
}

const TOPICS_PER_REQUEST = 500;
export const UNCLEAN_KEY = "unclean.leader.election.enable";

export const unknownBrokerFacts = (why: Unknown): BrokerFacts => ({ racks: why, topics: why, config: why, disks: why });

/** The synonyms of a key are its settings in the order of precedence, down to the default. */
function unsyncedByOf(configs: readonly ConfigEntry[]): ConfigSource[] {
  const settings = configs.find(({ name }) => name === FLUSH_MESSAGES_KEY)?.synonyms ?? [];
  if (settings.length === 0) throw new Unknown(`the brokers do not report ${FLUSH_MESSAGES_KEY}`);
  const synced = settings.findIndex(({ value }) => Number(value) === 1);
  return settings.slice(0, synced === -1 ? undefined : synced).map(({ source }) => source as ConfigSource);
}

async function topicsOf(client: AdminClient, { topics }: ClusterView): Promise<TopicFacts[]> {
  const names = [...topics.keys()].sort();
  const found: TopicFacts[] = [];
  for (let from = 0; from < names.length; from += TOPICS_PER_REQUEST) {
    const resources = names.slice(from, from + TOPICS_PER_REQUEST).map((resourceName) => ({
      resourceType: resourceTypes.topic,
      resourceName,
      configurationKeys: [MIN_ISR_KEY, FLUSH_MESSAGES_KEY, UNCLEAN_KEY],
    }));
    const request = { resources, includeSynonyms: true, includeDocumentation: false };
    const { results } = await client.requestUnchecked(describeConfigs, request);
    for (const { resourceName: name, errorCode, configs } of results) {
      // It was deleted after the metadata was read.
      if (errorCode === kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION) continue;
      if (errorCode !== kafkaErrors.NONE) throw new Unknown(`topic ${name}: ${new KafkaError(errorCode).description}`);
      const config = new Map(configs.map((entry) => [entry.name, entry.value]));
      found.push({
        name,
        assignments: (topics.get(name) ?? []).map(({ replicas }) => replicas),
        minIsr: Number(config.get(MIN_ISR_KEY)),
        unsyncedBy: unsyncedByOf(configs),
        allowsUncleanElection: config.get(UNCLEAN_KEY) === "true",
      });
    }
  }
  return found;
}

async function configOf(client: AdminClient, { brokers }: ClusterView): Promise<Map<string, string | null>> {
  const [broker] = brokers.keys();
  if (broker === undefined) throw new Unknown("no broker is live");
  const entries = await configsOf(client, { kind: "broker", name: String(broker) });
  return new Map(entries.map(({ name, value }) => [name, value]));
}

async function disksOf(client: AdminClient): Promise<Disk[]> {
  const responses = await client.requestFromAll(describeLogDirs, { topics: [] });
  return [...responses].flatMap(([broker, { results }]) =>
    results
      .map(({ totalBytes, usableBytes }) => ({
        broker,
        totalBytes: Number(totalBytes),
        freeBytes: Number(usableBytes),
      }))
      .filter(({ totalBytes }) => totalBytes > 0),
  );
}

async function factsFrom(client: AdminClient, { deadline, topicCount }: Reading): Promise<BrokerFacts> {
  const view = await readFact("the brokers' metadata", client.cluster(null), deadline);
  if (view instanceof Unknown) return unknownBrokerFacts(view);
  const allTopics = async (): Promise<TopicFacts[]> => {
    if (topicCount instanceof Unknown) throw topicCount;
    if (view.topics.size >= topicCount) return await topicsOf(client, view);
    throw new Unknown(
      `the user may describe only ${view.topics.size} of ${topicCount}; pass an administrator's --command-config`,
    );
  };
  const [topics, config, disks] = await Promise.all([
    readFact("the topics", allTopics(), deadline),
    readFact("the brokers' configuration", configOf(client, view), deadline),
    readFact("the brokers' disk usage", disksOf(client), deadline),
  ]);
  return { racks: new Map([...view.brokers].map(([id, { rack }]) => [id, rack])), topics, config, disks };
}

/** @throws TidemarkError BAD_INPUT for an invalid `--command-config`. */
export async function readBrokerFacts(options: ClientOptions, reading: Reading): Promise<BrokerFacts> {
  const usesDefaultCredentials = options.commandConfig === undefined;
  let badInput: unknown = null;
  const opening = brokerAccess(options).catch((error: unknown) => {
    if (!usesDefaultCredentials && isTidemarkError(error) && error.code === "BAD_INPUT") badInput = error;
    throw error;
  });
  const access = await readFact("from the brokers", opening, reading.deadline);
  if (isTidemarkError(badInput)) throw badInput;
  if (access instanceof Unknown) return unknownBrokerFacts(access);
  // On a listener without authentication, the command is the anonymous user, and not the administrator.
  const seesAllTopics = !reading.hasAuthorizer || (usesDefaultCredentials && access.security.sasl !== undefined);
  const client = new AdminClient(access);
  try {
    return await factsFrom(client, seesAllTopics ? { ...reading, topicCount: 0 } : reading);
  } finally {
    client.close();
    access.close();
  }
}
