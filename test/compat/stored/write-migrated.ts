import assert from "node:assert/strict";
import { Kafka, logLevel } from "kafkajs";
import { until } from "#testing/until.ts";
import { mirrorStatus } from "../../../client/admin/mirror-status.ts";
import type { RegistryApi } from "../../../client/schemas/registry/registry-api.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { withAdminOf, withRegistryOf } from "../clients.ts";
import { archive } from "./archive.ts";
import { ENCODED, LEVEL, MIRRORED, PROMOTED, SCHEMAS, SOFT_DELETED, UP_OPTIONS } from "./migrated.ts";

/*
 * Writes migrated.tar.gz, a data directory in metadata format 9 with schemas, a mirrored topic and a promoted topic,
 * and migrated-backup.tar.gz, an object store with its backup. Run it in a checkout of the version whose files they are
 * to be.
 */

const [source, target, store] = [new LiveSite(), new LiveSite(), new LiveSite()];

const kafkaOf = (site: LiveSite): Kafka =>
  new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });

/** Nothing expires, because the files are opened years later. */
const createTopic = (site: LiveSite, topic: string): Promise<unknown> =>
  site.json("topics", "create", topic, "--partitions", "1", "--config", "retention.ms=-1");

async function produce(site: LiveSite, topic: string, values: readonly (string | Buffer)[]): Promise<void> {
  const producer = kafkaOf(site).producer();
  await producer.connect();
  for (const value of values) await producer.send({ topic, messages: [{ value }] });
  await producer.disconnect();
}

async function fillSource(): Promise<void> {
  const { topic } = MIRRORED;
  await Promise.all([createTopic(source, topic), createTopic(source, PROMOTED.topic)]);
  await produce(source, PROMOTED.topic, ["first", "second"]);
  await produce(source, topic, ["first", "second", "third", "fourth"]);
  const producer = kafkaOf(source).producer({ transactionalId: "shop", idempotent: true });
  await producer.connect();
  for (const value of ["aborted", "committed"]) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value }] });
    await (value === "aborted" ? transaction.abort() : transaction.commit());
  }
  await producer.disconnect();
  const admin = kafkaOf(source).admin();
  await admin.fetchTopicOffsets(topic);
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: "2" }] });
  await admin.disconnect();
}

async function migrate(): Promise<void> {
  const from = ["--from", source.clusterFile().bootstrap, "--groups", ""];
  const mirror = target.run(["mirror", "run", "--data", target.folder, ...from, "--promote", PROMOTED.topic]);
  await mirror.says("topic promoted");
  await withAdminOf(target.folder, (admin) =>
    until("the mirrored topic is copied", async () => {
      const [partition] = (await mirrorStatus(admin, [MIRRORED.topic]))?.topics[0]?.partitions ?? [];
      return partition?.highWatermark === MIRRORED.logEnd && partition.logStart === 2;
    }),
  );
  await target.stop(mirror);
  await produce(target, PROMOTED.topic, ["promoted"]);
}

async function registerSchemas(registry: RegistryApi): Promise<void> {
  for (const { id, subject, version: _, ...schema } of SCHEMAS)
    assert.equal(await registry.register(subject, schema), id);
  await registry.delete(SOFT_DELETED.subject, SOFT_DELETED.version);
  await registry.setLevel(LEVEL.subject, LEVEL.level);
}

try {
  const [, up] = await Promise.all([source.started("--brokers", "1"), target.started(...UP_OPTIONS)]);
  await fillSource();
  await migrate();
  await withRegistryOf(target.folder, registerSchemas);
  await createTopic(target, ENCODED.topic);
  await produce(target, ENCODED.topic, [ENCODED.bytes]);
  await target.stop(up);
  // Before the backup is turned on, because the data directory would then have the path of the object store.
  archive(target, "migrated.tar.gz");

  const backingUp = await target.started(...UP_OPTIONS, "--store", store.folder, "--backup");
  // A pin waits for a restore point that has all records.
  await target.json("backup", "pin", "migrated");
  await target.stop(backingUp);
  archive(store, "migrated-backup.tar.gz");
} finally {
  await Promise.all([source.dispose(), target.dispose(), store.dispose()]);
}
