import type { TidemarkError } from "#base/errors.ts";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { printable } from "#base/printable.ts";
import { withAdmin } from "./client/with-admin.ts";
import { createTopics } from "../broker/wire/apis/19-create-topics.ts";
import { deleteTopics } from "../broker/wire/apis/20-delete-topics.ts";
import { createPartitions } from "../broker/wire/apis/37-create-partitions.ts";
import { ADMIN_TIMEOUT_MS, noSuchTopic } from "../client/admin/admin-client.ts";
import type { ClientOptions } from "./client/broker-access.ts";
import { kafkaErrorIn } from "../client/errors.ts";
import { topicHealth } from "../client/admin/topic-health.ts";
import { EARLIEST, LATEST } from "../client/topic-metadata.ts";
import { topicPartitionKey } from "../client/topic-partition.ts";
import { damageLines } from "./damage/damage-report.ts";
import { damagedPartitions } from "../client/admin/damage-requests.ts";
import { endWithReader } from "./terminal/exit.ts";
import { assignments } from "./terminal/key-values.ts";
import { idCell, type Output, print } from "./terminal/table.ts";

interface TopicOptions extends ClientOptions {
  readonly output: Output;
}

interface CreateOptions extends TopicOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config: readonly string[];
  readonly ifNotExists?: boolean;
}

/** `tidemark topics list`: every topic, with how many partitions and replicas it has and what is missing. */
export async function listTopics(options: TopicOptions): Promise<void> {
  endWithReader();
  await withAdmin(options, async (client) => {
    const found = await client.cluster(null);
    const damaged = Map.groupBy(await damagedPartitions(client, null), ({ topic }) => topic);
    const topics = [...found.topics]
      .map(([name, partitions]) => ({
        name,
        partitions: partitions.length,
        replicationFactor: partitions[0]?.replicas.length ?? 0,
        state: topicHealth(partitions, damaged.get(name) ?? []),
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const rows = topics.map((one) => [one.name, `${one.partitions}`, `${one.replicationFactor}`, one.state]);
    print(options.output, { json: topics, rows: [["TOPIC", "PARTITIONS", "REPLICAS", "STATE"], ...rows] });
  });
}

/** `tidemark topics show`: leader, replicas and offsets of every partition of one topic, or of all. */
export async function showTopics(named: string | undefined, options: TopicOptions): Promise<void> {
  endWithReader();
  await withAdmin(options, async (client) => {
    const { topics } = await client.cluster(named === undefined ? null : [named]);
    if (named !== undefined && !topics.has(named)) throw noSuchTopic(named);
    const sorted = [...topics].sort(([a], [b]) => (a < b ? -1 : 1));
    const places = sorted.flatMap(([topic, rows]) =>
      rows.filter(({ leader }) => leader >= 0).map(({ partition }) => ({ topic, partition })),
    );
    const [beginnings, ends] = [await client.offsetsAt(places, EARLIEST), await client.offsetsAt(places, LATEST)];
    const damaged = await damagedPartitions(client, named ?? null);
    const damageAt = new Map(
      damaged.map(({ replicas, noIntactCopy, ...at }) => [
        topicPartitionKey(at),
        { damage: { replicas, noIntactCopy } },
      ]),
    );
    const found = sorted.map(([topic, rows]) => ({
      topic,
      partitions: rows.map((row) => ({
        ...row,
        beginning: beginnings.get(topicPartitionKey({ topic, ...row }))?.toString() ?? null,
        end: ends.get(topicPartitionKey({ topic, ...row }))?.toString() ?? null,
        ...damageAt.get(topicPartitionKey({ topic, ...row })),
      })),
    }));
    const cells = found.flatMap(({ topic, partitions }) =>
      partitions.map(({ partition, leader, isr, replicas, beginning, end }) => [
        topic,
        `${partition}`,
        leader < 0 ? "none" : `${leader}`,
        idCell(isr),
        idCell(replicas),
        beginning ?? "-",
        end ?? "-",
      ]),
    );
    const rows = [["TOPIC", "PARTITION", "LEADER", "ISR", "REPLICAS", "BEGINNING", "END"], ...cells];
    if (named === undefined) print(options.output, { json: found, rows });
    else print(options.output, { json: found[0], rows: rows.map((row) => row.slice(1)) });
    if (options.output === "json") return;
    for (const line of damageLines(damaged, options)) process.stdout.write(`${printable(line)}\n`);
  });
}

/** Whether `request` succeeded; false when it failed with the error of Kafka's that the user has asked to accept. */
async function isDone(request: Promise<unknown>, accepted: string | null): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (accepted !== null && kafkaErrorIn(error)?.errorName === accepted) return false;
    throw error;
  }
}

/** `tidemark topics create`. What is not said is as the brokers' defaults say. */
export async function createTopic(topic: string, options: CreateOptions): Promise<void> {
  const configs = Object.entries(assignments(options.config)).map(([name, value]) => ({ name, value }));
  const { partitions: numPartitions = -1, replicationFactor = -1 } = options;
  const topics = [{ name: topic, numPartitions, replicationFactor, assignments: [], configs }];
  await withAdmin(options, async (client) => {
    const accepted = options.ifNotExists === true ? "TOPIC_ALREADY_EXISTS" : null;
    const isNew = await isDone(client.request(createTopics, { topics, timeoutMs: ADMIN_TIMEOUT_MS }), accepted);
    const rows = await client.createdPartitions(topic);
    const created = { topic, partitions: rows.length, replicationFactor: rows[0]?.replicas.length ?? 0 };
    const state = isNew ? "created" : "exists";
    const layout = `${created.partitions} partitions, ${created.replicationFactor} replicas each`;
    const text = `topic ${topic}: ${state} with ${layout}`;
    print(options.output, { json: created, rows: [[text]] });
  });
}

/** `tidemark topics grow`: more partitions. Fewer is refused, for records would be lost. */
export async function growTopic(topic: string, options: TopicOptions & { readonly partitions: number }): Promise<void> {
  const { partitions: count } = options;
  await withAdmin(options, async (client) => {
    const topics = [{ name: topic, count, assignments: null }];
    await client.request(
      createPartitions,
      { topics, timeoutMs: ADMIN_TIMEOUT_MS, validateOnly: false },
      missing(topic),
    );
    print(options.output, { json: { topic, partitions: count }, rows: [[`topic ${topic}: has ${count} partitions`]] });
  });
}

/** `tidemark topics delete`: with all its records. */
export async function deleteTopic(
  topic: string,
  options: TopicOptions & { readonly ifExists?: boolean },
): Promise<void> {
  await withAdmin(options, async (client) => {
    const accepted = options.ifExists === true ? "UNKNOWN_TOPIC_OR_PARTITION" : null;
    const request = (version: number) => ({
      topics: version < 6 ? [] : [{ name: topic, topicId: NO_TOPIC_ID }],
      topicNames: [topic],
      timeoutMs: ADMIN_TIMEOUT_MS,
    });
    const existed = await client.call(
      (kafka) => isDone(kafka.request(deleteTopics, request), accepted),
      missing(topic),
    );
    const text = `topic ${topic} ${existed ? "is deleted" : "does not exist"}`;
    print(options.output, { json: { deleted: existed ? topic : null }, rows: [[text]] });
  });
}

export const missing =
  (topic: string) =>
  (error: string): TidemarkError | null =>
    error === "UNKNOWN_TOPIC_OR_PARTITION" ? noSuchTopic(topic) : null;
