import assert from "node:assert/strict";
import { releasedCheckout } from "#testing/checkout.ts";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { NEWEST_RELEASE } from "../harness/releases.ts";
import { RollingCluster } from "./rolling-cluster.ts";

/* Part of `make compat-roll`: upgrades and rollbacks while a broker is demoted. */

const LAST_WITHOUT_DEMOTION = "4fb9bcd";

async function produce(cluster: RollingCluster, value: string): Promise<void> {
  const { code, err } = await new Run(["produce", "t", "--bootstrap", cluster.bootstrap], {
    input: `${value}\n`,
  }).told();
  assert.equal(code, 0, err);
}

/** `replace` waits until every replica is in sync, so it also checks that the demoted broker rejoins. */
async function rollBackToNoDemotion(cluster: RollingCluster): Promise<string[]> {
  const demote = (): Promise<string> => cluster.told("brokers", "demote", "2");
  await assert.rejects(demote, /every broker must run Tidemark 0\.6\.0/);
  for (const member of ["controller", 0, 1, 2] as const) await cluster.replace(member, "today's");

  assert.match(await demote(), /is in no ISR/);
  await produce(cluster, "first");
  await cluster.replace(2, "the released");
  assert.equal(
    (await cluster.status())?.brokers.some(({ demotion }) => demotion !== undefined),
    false,
  );
  await assert.rejects(demote, /Broker \d is older than version 0\.6\.0/);

  await cluster.replace(2, "today's");
  assert.match(await demote(), /is in no ISR/);
  await produce(cluster, "second");
  await cluster.replace("controller", "the released");
  await assert.rejects(demote, /the controller's version does not support demotion/);
  assert.doesNotMatch(await cluster.told("topics", "show", "t"), /demoted/);
  return ["first", "second"];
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

/** @param scenario  Returns the records that it has written. */
async function run(release: string, scenario: (cluster: RollingCluster) => Promise<string[]>): Promise<void> {
  const cluster = new RollingCluster(releasedCheckout(release));
  try {
    await cluster.start({});
    await cluster.told("topics", "create", "t", "--partitions", "1", "--replication-factor", "3");
    const written = await scenario(cluster);
    assert.equal(await cluster.told("consume", "t"), `${written.join("\n")}\n`);
    assert.deepEqual([...cluster.exits, ...cluster.damageLines], []);
  } finally {
    cluster.dispose();
  }
}

await run(LAST_WITHOUT_DEMOTION, rollBackToNoDemotion);
process.stdout.write("demotion: a demoted broker rejoins after a rollback of a broker or the controller to 0.5.0\n");
await run(NEWEST_RELEASE, rollDuringDemotion);
process.stdout.write(`demotion: a demotion outlasts an upgrade from ${NEWEST_RELEASE} and a rollback\n`);
