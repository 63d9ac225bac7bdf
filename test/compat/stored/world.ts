import { type Admin, Kafka, logLevel } from "kafkajs";
import { committedOffsets, topicOffsets } from "../../harness/clients/admin-offsets.ts";
import type { Site } from "../../../cli/up/testing/site.ts";

/** A record as `tidemark consume --json` prints it with bytes in base64. */
export interface StoredRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly timestampMs: number;
}

export interface StoredTopic {
  readonly config: Readonly<Record<string, string>>;
  /** First and next offset of each partition. */
  readonly offsets: readonly (readonly [beginning: string, end: string])[];
  readonly records: readonly StoredRecord[];
}

/** All that users stored in a cluster, as they see it. */
export interface World {
  readonly topics: Readonly<Record<string, StoredTopic>>;
  /** Offset and metadata by `topic-partition`. */
  readonly groups: Readonly<
    Record<string, Readonly<Record<string, readonly [offset: string, metadata: string | null]>>>
  >;
  /** What was set on all brokers (""), and on one. */
  readonly brokers: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Of each batch of the idempotent producers. */
export const BATCH_RECORDS = 10;

/** An idempotent producer of partition 0 of `idempotent`. */
export interface StoredProducer {
  readonly id: number;
  readonly epoch: number;
  /** Sequence and offset of each batch's first record. */
  readonly batches: readonly (readonly [sequence: number, offset: number])[];
}

/** What stands beside a data folder: how it was when its processes ended. */
export interface Stored {
  readonly writtenAtMs: number;
  readonly clusterId: string;
  readonly producers: readonly StoredProducer[];
  readonly world: World;
}

/** Compaction goes on after a copy was made: of each key the newest record is what has to be there. */
export const COMPACTED = "compacted";

const printed = (site: Site, ...args: string[]): Promise<string> => site.command(args);

async function configOf(site: Site, ...of: string[]): Promise<Record<string, string>> {
  const found = JSON.parse(await printed(site, "configs", "show", ...of, "--output", "json")) as object[];
  const own = new Set(["topic", "broker", "all brokers"]);
  const configs = found as { key: string; value: string; source: string }[];
  return Object.fromEntries(configs.filter(({ source }) => own.has(source)).map(({ key, value }) => [key, value]));
}

async function recordsOf(site: Site, topic: string): Promise<StoredRecord[]> {
  const encoding = ["--key-encoding", "base64", "--value-encoding", "base64"];
  const lines = (await printed(site, "consume", topic, "--json", ...encoding)).split("\n").slice(0, -1);
  const records = lines.map((line) => {
    const { partition, offset, key, value, headers, timestampMs } = JSON.parse(line) as StoredRecord;
    return { partition, offset, key, value, headers, timestampMs };
  });
  records.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
  if (topic !== COMPACTED) return records;
  return [...new Map(records.map((record) => [record.key, record])).values()].sort((a, b) => a.offset - b.offset);
}

async function topicOf(site: Site, admin: Admin, topic: string): Promise<StoredTopic> {
  const ends = (await topicOffsets(admin, topic)).sort((a, b) => a.partition - b.partition);
  const config = await configOf(site, "--topic", topic);
  return { config, offsets: ends.map(({ low, high }) => [low, high]), records: await recordsOf(site, topic) };
}

async function groupOf(admin: Admin, groupId: string): Promise<World["groups"][string]> {
  const topics = await committedOffsets(admin, { groupId });
  const committed = topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, offset, metadata }) => [`${topic}-${partition}`, [offset, metadata]] as const),
  );
  return Object.fromEntries(committed.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Looks at everything with a client's eyes. */
export async function worldOf(site: Site): Promise<World> {
  const { bootstrap } = site.clusterFile();
  const admin = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  const names = (await admin.listTopics()).filter((name) => !name.startsWith("__")).sort();
  const topics: Record<string, StoredTopic> = {};
  for (const name of names) topics[name] = await topicOf(site, admin, name);
  const groups: Record<string, World["groups"][string]> = {};
  for (const { groupId } of (await admin.listGroups()).groups) groups[groupId] = await groupOf(admin, groupId);
  const brokers = { "": await configOf(site, "--broker", "all"), "1": await configOf(site, "--broker", "1") };
  await admin.disconnect();
  return { topics, groups, brokers };
}
