import assert from "node:assert/strict";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { type Admin, Kafka, logLevel } from "kafkajs";
import { alterPartitionReassignments } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { until } from "#testing/until.ts";
import { throwIfError } from "../../../client/errors.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { withAdminOf } from "../clients.ts";
import { archive } from "./archive.ts";

/*
 * Writes degraded.tar.gz, the data directory of a cluster that was stopped while broker 1 was down. The topic `lossy`
 * has had an unclean election, the topic `cancelled` has a surplus replica, and broker 1's copy of the topic `skipped`
 * is declared lost. Run it in a checkout of the release.
 */

const REPLICAS = { lossy: [1, 2], cancelled: [1], skipped: [0, 1] };
const site = new LiveSite();

async function createTopics(admin: Admin): Promise<void> {
  const configEntries = [
    { name: "min.insync.replicas", value: "1" },
    { name: "retention.ms", value: "-1" },
  ];
  for (const [topic, replicas] of Object.entries(REPLICAS)) {
    await admin.createTopics({ topics: [{ topic, configEntries, replicaAssignment: [{ partition: 0, replicas }] }] });
    await site.produce(topic, ["k:first"]);
  }
  await admin.disconnect();
}

async function succeeds(...args: string[]): Promise<true> {
  const { code, err } = await site.told(...args);
  assert.equal(code, 0, err);
  return true;
}

/** Null cancels the reassignment. */
async function reassign(replicas: number[] | null): Promise<void> {
  const request = { timeoutMs: 10_000, topics: [{ name: "cancelled", partitions: [{ partitionIndex: 0, replicas }] }] };
  throwIfError(await withAdminOf(site.folder, (admin) => admin.request(alterPartitionReassignments, request as never)));
}

function damageFirstBatch(): void {
  const [segment] = globSync(path.join(site.folder, "broker-0", "skipped-0", "*.log"));
  const bytes = readFileSync(segment!);
  bytes.write("X", bytes.indexOf("first"));
  writeFileSync(segment!, bytes, { flag: "r+" });
}

try {
  const up = await site.started("--brokers", "3");
  await createTopics(
    new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING }).admin(),
  );
  await site.produce("skipped", ["k:second"]);
  // After a restart, a broker verifies each batch that it reads.
  await site.stop(up);

  const degraded = await site.started();
  await until("every replica is in sync", () => site.isWhole());
  site.signal(2, "SIGSTOP");
  await until("broker 2 has left the ISR", async () => (await site.partition("lossy"))?.isr.join() === "1");
  await site.produce("lossy", ["k:lost"]);
  site.signal(1, "SIGSTOP");
  await site.untilOffline("lossy");
  // Broker 2 restarts. If it continued instead, it would read the record from its socket.
  site.killBroker(2);
  await until("broker 2 leads", async () => {
    await site.told("reassign", "elect", "--unclean", "--topic", "lossy");
    return (await site.partition("lossy"))?.leader === 2;
  });
  // Without a record of its own, the new leader would resign when broker 1 returns (ADR 43).
  await site.produce("lossy", ["k:later"]);

  await reassign([0]);
  await reassign(null);

  damageFirstBatch();
  const reader = site.run(["consume", "skipped", "--data", site.folder]);
  const skip = ["topics", "skip-damaged", "skipped", "--partition", "0", "--offsets", "0", "--declare-lost", "1"];
  await until("the damaged batch is skipped", () => succeeds(...skip), { retriesErrors: true });
  await site.stop(reader);
  await until("the replica is intact", async () => (await site.partition("skipped"))?.damaged === undefined);
  const stopped = site.stop(degraded);
  site.killBroker(1);
  await stopped;
  archive(site, "degraded.tar.gz");
} finally {
  await site.dispose();
}
