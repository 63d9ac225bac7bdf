import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import path from "node:path";
import { Kafka, logLevel } from "kafkajs";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { GROUP, LINES, OPEN_ID, PIN, RESTORED_TOPIC, TIERED_TOPIC, TOPIC } from "./backup.ts";

/*
 * Writes backup.tar.gz, an object store with a backup in format 1. Run it in a checkout of the version whose files they
 * are to be.
 */

const site = new LiveSite();
const storeSite = new LiveSite();

const run = (...args: string[]): Promise<string> => site.command(args);

const count = (part: string): number =>
  readdirSync(storeSite.folder, { recursive: true, withFileTypes: true }).filter(
    (entry) => entry.isFile() && `${entry.parentPath}/`.includes(part),
  ).length;

try {
  const up = await site.started("--brokers", "1", "--store", storeSite.folder, "--backup", "--backup-interval", "1s");
  await run("configs", "set", "remote.log.segment.bytes=2048", "--broker", "all");
  await run("topics", "create", TOPIC, "--partitions", "1", "--config", "retention.ms=3600000");
  await run("topics", "create", TIERED_TOPIC, "--partitions", "1", "--config", "remote.storage.enable=true");
  await run("quotas", "set", "producer_byte_rate=1000000", "--user", "app");
  for (const topic of [TOPIC, TIERED_TOPIC]) await site.produce(topic, LINES);
  await until(() => count("/segments/") >= 2);
  await run("backup", "pin", PIN);

  const kafka = new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: OPEN_ID, idempotent: true, transactionTimeout: 900_000 });
  await producer.connect();
  for (const [index, value] of ["kept", "aborted", "open"].entries()) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: TOPIC, messages: [{ key: "key", value }] });
    const partitions = [{ partition: 0, offset: `${index + 1}` }];
    await transaction.sendOffsets({ consumerGroupId: GROUP, topics: [{ topic: TOPIC, partitions }] });
    if (value === "kept") await transaction.commit();
    if (value === "aborted") await transaction.abort();
  }
  // A pin waits for a restore point that has everything so far.
  await run("backup", "pin", "last");
  await run("backup", "restore-topic", TOPIC, "--point", "last", "--as", RESTORED_TOPIC);
  await run("backup", "unpin", "last");
  await until(() => count("/pins/restore-") === 0);
  await run("backup", "pin", "last");
  await run("backup", "unpin", "last");
  await site.stop(up);
  execFileSync("tar", ["-czf", path.join(import.meta.dirname, "backup.tar.gz"), "-C", storeSite.folder, "."]);
  await producer.disconnect();
} finally {
  await Promise.all([site.dispose(), storeSite.dispose()]);
}
