import { deepStrictEqual } from "node:assert";
import { existsSync } from "node:fs";
import path from "node:path";
import type { Admin } from "kafkajs";
import { until } from "#testing/until.ts";
import { Lane, patientProducer } from "../harness/clients/lane.ts";
import { type RollingCluster } from "./rolling-cluster.ts";

const TOPIC = "tiered";
const RESTORED_TOPIC = "tiered-restored";
const CONFIG = { "remote.storage.enable": "true", "internal.segment.bytes": "65536", "local.retention.bytes": "65536" };

export const STORE_CONFIG = { "remote.log.manager.task.interval.ms": "500", "log.retention.check.interval.ms": "500" };

/** Starts writing to a tiered topic, so that both versions continue each other's manifests and restore points. */
export async function startTieredLoad(admin: Admin, cluster: RollingCluster): Promise<Lane> {
  const configEntries = Object.entries(CONFIG).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: 1, replicationFactor: 3, configEntries }] });
  await until("the tiered topic is in sync", () => cluster.isWhole());
  const lane = new Lane(patientProducer(cluster.bootstrap), { topic: TOPIC, partition: 0 });
  await lane.start();
  const firstSegments = [0, 1, 2].map((id) => `broker-${id}/${TOPIC}-0/${"0".repeat(20)}.log`);
  await until(
    "the first records are only in the object store",
    () => lane.acked > 0 && !firstSegments.some((file) => existsSync(path.join(cluster.folder, file))),
  );
  return lane;
}

/** Stops writing. Every acknowledged record must be in the topic, and in its backup. */
export async function finishTieredLoad(lane: Lane, cluster: RollingCluster): Promise<void> {
  await lane.stop();
  deepStrictEqual(lane.fault, "");
  await cluster.told("backup", "pin", "rolled");
  await cluster.told("backup", "restore-topic", TOPIC, "--point", "rolled", "--as", RESTORED_TOPIC);
  for (const topic of [TOPIC, RESTORED_TOPIC]) {
    const lines = (await cluster.told("consume", topic)).split("\n").slice(0, -1);
    deepStrictEqual(lines, lane.written, `topic ${topic} differs from the acknowledged records`);
  }
}
