import { expect, test } from "@jest/globals";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { topicConfigOf } from "../machine/state.ts";
import {
  BACKED_UP,
  BackupCluster,
  backedUpTopic,
  having,
  LOCATION,
  offerOf,
  POINT,
  RESTORED,
} from "../testing/backup-cluster.ts";

const WITH_SOURCE = having({ hasSource: true });
const FOREVER = { "log.retention.hours": "-1" };

/** Onto two brokers. */
async function restored(metadata: Partial<BackupMetadata>, config = {}): Promise<BackupCluster> {
  const cluster = await BackupCluster.of(RESTORED, [WITH_SOURCE, WITH_SOURCE]);
  cluster.controller.configure(config);
  await cluster.admin(offerOf(metadata, { topicsWithHistory: [] }));
  await cluster.load();
  return cluster;
}

const warningsOf = (cluster: BackupCluster) => cluster.controller.status().restore?.source?.warnings.join("\n");

test("the source's topic defaults stay in effect, and its other broker configs are named", async () => {
  const cluster = await restored({ staticConfig: { ...FOREVER, "offsets.retention.minutes": "99999" } });
  expect(topicConfigOf(cluster.state, { ...cluster.topic(), config: {} }).retentionMs).toBe(-1);
  expect(warningsOf(cluster)).toMatch(
    /kept .*: log.retention.ms=-1\n.*not restored.*: offsets.retention.minutes=99999/,
  );
});

test("the new cluster's own defaults apply to restored topics, except those that delete records", async () => {
  const cluster = await restored(
    { staticConfig: { "log.roll.hours": "invalid" } },
    { "log.cleanup.policy": "compact", "message.max.bytes": "5000" },
  );
  expect(cluster.topic().config).toEqual({ "cleanup.policy": "delete" });
  expect(warningsOf(cluster)).toMatch(/cleanup.policy=delete\n.*replace.*max.message.bytes=/);
});

test("an identical cluster gets no warning, unless the restore point lacks the source's defaults", async () => {
  const topics = [backedUpTopic("t", { replicationFactor: 2 })];
  expect(warningsOf(await restored({ topics, staticConfig: FOREVER }, FOREVER))).toBe("");
  expect(warningsOf(await restored({ topics, staticConfig: undefined }))).toContain("retention.ms");
});

test("a single restored topic keeps the default retention of its restore point", async () => {
  const cluster = await BackupCluster.of(BACKED_UP, [having({ store: LOCATION })]);
  const topic = backedUpTopic("t");
  const response = await cluster.admin({
    ...{ kind: "restoreTopic", point: POINT, topic, newName: "t", newTopicId: topic.topicId, leaderEpochMax: 0 },
    ...{ hasHistory: false, validateOnly: false, defaults: { brokerConfigs: [], staticConfig: FOREVER } },
  });
  expect(response).toMatchObject({
    warnings: [expect.stringContaining("lowered to 1"), expect.stringContaining("=-1")],
  });
  expect(cluster.topic().config).toEqual({ "retention.ms": "-1" });
  // No operator resets it, even if a rollback precedes the adoption.
  expect(cluster.topic().copiedConfig).toEqual({ "retention.ms": "-1" });
});

test("a capped replication factor and min ISR return with a new broker, unless a factor was chosen", async () => {
  const internal = backedUpTopic(TRANSACTIONS_TOPIC, { config: { "min.insync.replicas": "2" } });
  const cluster = await restored({ topics: [internal, backedUpTopic("t")] });
  const rowOf = (name: string) => cluster.state.partitions.get(cluster.topic(name).topicId)![0]!;
  expect(warningsOf(cluster)).toMatch(/lowered to 2.* t \(from 3\)/);
  await cluster.admin({ kind: "setReplicationFactor", topic: "t", replicationFactor: 2 });
  await cluster.rejectionOf(3, WITH_SOURCE);
  await cluster.pass(2000);
  const row = rowOf(TRANSACTIONS_TOPIC);
  expect([row.adding, row.minIsr, rowOf("t").replicas.length]).toEqual([[3], 1, 2]);
  const isr = row.replicas.map((broker) => ({ broker, brokerEpoch: cluster.state.brokers.get(broker)!.epoch }));
  cluster.broker(row.leader).propose(row, isr);
  await cluster.pass(3000);
  expect(rowOf(TRANSACTIONS_TOPIC)).toMatchObject({ adding: [], minIsr: 2 });
  expect(cluster.topic(TRANSACTIONS_TOPIC).cappedReplication).toBeUndefined();
});
