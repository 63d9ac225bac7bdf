import { readdirSync, statSync } from "node:fs";
import path from "node:path";
import type { Kafka } from "kafkajs";
import { until } from "#testing/until.ts";
import { type RollingCluster } from "./rolling-cluster.ts";

/** Retention and compaction start within a step of a roll. */
export const CHURN_CONFIG = { "log.retention.check.interval.ms": "100", "log.cleaner.backoff.ms": "100" };

const TOPICS = {
  expiring: { "retention.bytes": "1024" },
  compacted: { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01" },
};
const VALUE_BYTES = 600;
const RECORDS = 12;

/** Writes to two topics, and waits until retention and compaction have removed most of it from every replica. */
export async function churn(kafka: Kafka, cluster: RollingCluster): Promise<void> {
  await createTopics(kafka);
  const producer = kafka.producer();
  await producer.connect();
  const messages = [{ key: "key", value: "v".repeat(VALUE_BYTES) }];
  for (const topic of Object.keys(TOPICS)) {
    for (let count = 0; count < RECORDS; count++) await producer.send({ topic, messages });
  }
  await producer.disconnect();
  const directories = [0, 1, 2].flatMap((broker) =>
    Object.keys(TOPICS).map((topic) => path.join(cluster.folder, `broker-${broker}`, `${topic}-0`)),
  );
  await until("retention and compaction have run on every replica", () =>
    directories.every((directory) => logBytesIn(directory) < (RECORDS * VALUE_BYTES) / 2),
  );
}

/** Does nothing if the topics exist. */
async function createTopics(kafka: Kafka): Promise<void> {
  const admin = kafka.admin();
  await admin.connect();
  const topics = Object.entries(TOPICS).map(([topic, config]) => {
    const configEntries = Object.entries({ ...config, "segment.bytes": "1024" }).map(([name, value]) => ({
      name,
      value,
    }));
    return { topic, numPartitions: 1, replicationFactor: 3, configEntries };
  });
  await admin.createTopics({ waitForLeaders: true, topics });
  await admin.disconnect();
}

const logBytesIn = (directory: string): number =>
  readdirSync(directory)
    .filter((name) => name.endsWith(".log"))
    .reduce((sum, name) => sum + (statSync(path.join(directory, name), { throwIfNoEntry: false })?.size ?? 0), 0);
