import { NO_TOPIC_ID } from "#base/ids.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { deleteTopics } from "#protocol/apis/20-delete-topics.ts";
import { createPartitions } from "#protocol/apis/37-create-partitions.ts";
import { kafkaErrorIn } from "../errors.ts";
import { ADMIN_TIMEOUT_MS, type AdminClient, type Explain, noSuchTopic } from "./admin-client.ts";

interface NewTopic {
  readonly name: string;
  /** Null selects the brokers' default. */
  readonly partitions: number | null;
  readonly replicationFactor: number | null;
  readonly configs: Readonly<Record<string, string>>;
}

const BROKER_DEFAULT = -1;

/** Replaces UNKNOWN_TOPIC_OR_PARTITION with a message that names the topic. */
export const explainMissing =
  (topic: string): Explain =>
  (error) =>
    error === "UNKNOWN_TOPIC_OR_PARTITION" ? noSuchTopic(topic) : null;

/** Whether `request` succeeded; false if it failed with the Kafka error `accepted`. */
async function isDone(request: Promise<unknown>, accepted: string | null): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (accepted !== null && kafkaErrorIn(error)?.errorName === accepted) return false;
    throw error;
  }
}

/** Returns false if the topic exists and `ifNotExists` accepts that. */
export function requestTopic(client: AdminClient, topic: NewTopic, { ifNotExists = false } = {}): Promise<boolean> {
  const created = {
    name: topic.name,
    numPartitions: topic.partitions ?? BROKER_DEFAULT,
    replicationFactor: topic.replicationFactor ?? BROKER_DEFAULT,
    assignments: [],
    configs: Object.entries(topic.configs).map(([name, value]) => ({ name, value })),
  };
  const request = client.request(createTopics, { topics: [created], timeoutMs: ADMIN_TIMEOUT_MS });
  return isDone(request, ifNotExists ? "TOPIC_ALREADY_EXISTS" : null);
}

/** @param count  The new total. Brokers reject a number that is not greater than the current one. */
export async function requestPartitions(client: AdminClient, topic: string, count: number): Promise<void> {
  const topics = [{ name: topic, count, assignments: null }];
  const request = { topics, timeoutMs: ADMIN_TIMEOUT_MS, validateOnly: false };
  await client.request(createPartitions, request, explainMissing(topic));
}

/** Deletes a topic with its records. Returns false if the topic does not exist and `ifExists` accepts that. */
export function requestDeletion(client: AdminClient, topic: string, { ifExists = false } = {}): Promise<boolean> {
  const request = (version: number) => ({
    topics: version < 6 ? [] : [{ name: topic, topicId: NO_TOPIC_ID }],
    topicNames: [topic],
    timeoutMs: ADMIN_TIMEOUT_MS,
  });
  const accepted = ifExists ? "UNKNOWN_TOPIC_OR_PARTITION" : null;
  return client.call((kafka) => isDone(kafka.request(deleteTopics, request), accepted), explainMissing(topic));
}
