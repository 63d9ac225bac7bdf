import { readFileSync } from "node:fs";
import path from "node:path";
import { type ITopicConfig, Kafka, logLevel } from "kafkajs";
import { brokerId } from "#base/ids.ts";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { archive } from "./archive.ts";
import { HEALED_BROKER, ORDERS, ORIGINAL_REPLICAS, TRUNCATED } from "./healed.ts";

/*
 * Writes healed.tar.gz, the data directory of a killed cluster with healed partitions, set-aside records and synced
 * ends. Run it in a checkout of the version whose files they are to be.
 */

const HERE = import.meta.dirname;
const site = new LiveSite();
const resources = ["-f", path.join(HERE, "healed.yaml")];

const setForAll = (setting: string): Promise<unknown> => site.json("configs", "set", "--broker", "all", setting);
const untilIsr = (isr: string): Promise<unknown> =>
  until(`the ISR is ${isr}`, async () => (await site.partition("truncated"))?.isr.toSorted().join() === isr);

async function createTopic(topic: ITopicConfig): Promise<void> {
  const admin = new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING }).admin();
  await admin.createTopics({ topics: [topic] });
  await admin.disconnect();
}

async function setRecordAside(): Promise<void> {
  const configEntries = [
    { name: "unclean.leader.election.enable", value: "true" },
    { name: "min.insync.replicas", value: "1" },
  ];
  await createTopic({ topic: "truncated", configEntries, replicaAssignment: [{ partition: 0, replicas: [1, 2] }] });
  await site.produce("truncated", [TRUNCATED.kept]);
  site.signal(2, "SIGSTOP");
  await untilIsr("1");
  await site.produce("truncated", [TRUNCATED.setAside]);
  site.signal(1, "SIGSTOP");
  await site.untilOffline("truncated");
  site.signal(2, "SIGKILL");
  await untilIsr("2");
  await site.produce("truncated", [TRUNCATED.later]);
  site.signal(1, "SIGKILL");
  await untilIsr("1,2");
}

async function heal(): Promise<void> {
  const replicaAssignment = ORIGINAL_REPLICAS.map((replicas, partition) => ({ partition, replicas: [...replicas] }));
  await createTopic({ topic: "orders", replicaAssignment });
  await site.produce("orders", ORDERS.slice(0, ORDERS.length / 2));
  site.signal(HEALED_BROKER, "SIGKILL");
  await setForAll("replica.reassign.after.ms=1000");
  await until("the partitions are healed", async () => {
    const replicas = (await site.status()).partitions.flatMap((partition) => partition.replicas);
    return !replicas.includes(brokerId(HEALED_BROKER)) && (await site.isWhole());
  });
  await setForAll("replica.reassign.after.ms=600000");
  await setForAll("log.unsynced.max.age.ms=1000");
  await site.produce("orders", ORDERS.slice(ORDERS.length / 2));
}

const hasSyncedEnds = (id: number): boolean =>
  readFileSync(path.join(site.folder, `broker-${id}`, "checkpoints.crc"), "utf8").includes('"syncedEnds":[["');

try {
  const first = await site.started(...resources);
  await setRecordAside();
  await site.stop(first);
  const up = await site.started(...resources, "--no-restart");
  await heal();
  await until("a synced end is stored", () => hasSyncedEnds(0));
  up.process.kill("SIGKILL");
  for (const id of [0, 1, 2]) site.signal(id, "SIGKILL");
  site.signal("controller", "SIGKILL");
  await up.exit();
  archive(site, "healed.tar.gz", { keepsToken: true });
} finally {
  await site.dispose();
}
