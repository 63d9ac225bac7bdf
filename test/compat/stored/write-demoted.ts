import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { archive } from "./archive.ts";
import { DEMOTED, DEMOTED_OPTIONS, RECORDS } from "./demoted.ts";

/*
 * Writes demoted.tar.gz, the data directory of a cluster with an automatic and a requested demotion, and
 * demoted-backup.tar.gz, an object store with its backup. Run it in a checkout of the release.
 */

const [site, store] = [new LiveSite(), new LiveSite()];

const brokerOf = async (broker: number) => (await site.status()).brokers.find(({ id }) => id === broker)!;

/** A broker is demoted if the same process returns after its session has expired. */
async function pauseUntilDemoted(broker: number): Promise<void> {
  // The controller does not judge a broker in the first five seconds after its registration.
  await sleep(10_000);
  site.signal(broker, "SIGSTOP");
  await until("the paused broker is fenced", async () => (await brokerOf(broker)).isFenced);
  site.signal(broker, "SIGCONT");
  await until("the broker is demoted", async () => (await brokerOf(broker)).demotion !== undefined);
}

try {
  const up = await site.started(...DEMOTED_OPTIONS);
  await site.json("topics", "create", "orders", "--partitions", "1", "--replication-factor", "4");
  await site.produce("orders", [RECORDS.beforeDemotions]);
  await pauseUntilDemoted(DEMOTED.automatically);
  const demotion = await site.told("brokers", "demote", String(DEMOTED.onRequest));
  assert.equal(demotion.code, 0, demotion.err);
  await site.produce("orders", [RECORDS.afterDemotions]);
  await site.stop(up);
  // Before the backup is turned on, because the data directory would then have the path of the object store.
  archive(site, "demoted.tar.gz");

  const backingUp = await site.started(...DEMOTED_OPTIONS, "--store", store.folder, "--backup");
  // A pin waits for a restore point that has all records.
  await site.json("backup", "pin", "demoted");
  for (const broker of Object.values(DEMOTED)) assert.ok((await brokerOf(broker)).demotion);
  await site.stop(backingUp);
  archive(store, "demoted-backup.tar.gz");
} finally {
  await Promise.all([site.dispose(), store.dispose()]);
}
