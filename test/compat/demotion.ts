import assert from "node:assert/strict";
import { releasedCheckout } from "#testing/checkout.ts";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { NEWEST_RELEASE } from "../harness/releases.ts";
import { RollingCluster } from "./rolling-cluster.ts";

/* Part of `make compat-roll`: upgrades and rollbacks while a broker is demoted. */

async function produce(cluster: RollingCluster, value: string): Promise<void> {
  const { code, err } = await new Run(["produce", "t", "--bootstrap", cluster.bootstrap], {
    input: `${value}\n`,
  }).told();
  assert.equal(code, 0, err);
}

async function expectDemotion(cluster: RollingCluster, broker: number): Promise<void> {
  await until(`broker ${broker} is demoted, and in no ISR`, async () => {
    const status = await cluster.status();
    const reason = status?.brokers.find(({ id }) => id === broker)?.demotion?.reason;
    return reason === "Requested" && status!.partitions.every(({ isr }) => !isr.some((id) => id === broker));
  });
}

/** One version demotes a broker and the other reinstates it. Broker 1 stays released, so the brokers are mixed. */
async function rollDuringDemotion(cluster: RollingCluster): Promise<string[]> {
  const written: string[] = [];
  for (const by of ["today's", "the released"] as const) {
    await cluster.told("brokers", "demote", "2");
    cluster.demoted.add(2);
    for (const member of ["controller", 2, 0] as const) {
      await cluster.replace(member, by);
      await expectDemotion(cluster, 2);
      written.push(`${by} ${member}`);
      await produce(cluster, written.at(-1)!);
    }
    await cluster.told("brokers", "reinstate", "2");
    cluster.demoted.delete(2);
    await until("the reinstated broker is in sync", () => cluster.isWhole());
  }
  return written;
}

async function main(): Promise<void> {
  const cluster = new RollingCluster(releasedCheckout(NEWEST_RELEASE));
  try {
    await cluster.start({});
    await cluster.told("topics", "create", "t", "--partitions", "1", "--replication-factor", "3");
    const written = await rollDuringDemotion(cluster);
    assert.equal(await cluster.told("consume", "t"), `${written.join("\n")}\n`);
    assert.deepEqual([...cluster.exits, ...cluster.damageLines], []);
  } finally {
    cluster.dispose();
  }
}

await main();
process.stdout.write(`demotion: a demotion outlasts an upgrade from ${NEWEST_RELEASE} and a rollback\n`);
