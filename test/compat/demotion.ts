import assert from "node:assert/strict";
import { releasedCheckout } from "#testing/checkout.ts";
import { Run } from "#testing/tidemark.ts";
import { RollingCluster } from "./rolling-cluster.ts";

/*
 * Part of `make compat-roll`: the controller and a broker are rolled back to 0.5.0 while a broker is demoted.
 * `replace` waits until every replica is in sync, so it also checks that the demoted broker rejoins.
 */

const LAST_WITHOUT_DEMOTION = "4fb9bcd";
const cluster = new RollingCluster(releasedCheckout(LAST_WITHOUT_DEMOTION));
const demote = (): Promise<string> => cluster.told("brokers", "demote", "2");

async function produce(value: string): Promise<void> {
  const { code, err } = await new Run(["produce", "t", "--bootstrap", cluster.bootstrap], {
    input: `${value}\n`,
  }).told();
  assert.equal(code, 0, err);
}

try {
  await cluster.start({});
  await cluster.told("topics", "create", "t", "--partitions", "1", "--replication-factor", "3");
  await assert.rejects(demote, /every broker must run Tidemark 0\.6\.0/);
  for (const member of ["controller", 0, 1, 2] as const) await cluster.replace(member, "today's");

  assert.match(await demote(), /is in no ISR/);
  await produce("first");
  await cluster.replace(2, "the released");
  assert.equal(
    (await cluster.status())?.brokers.some(({ demotion }) => demotion !== undefined),
    false,
  );
  await assert.rejects(demote, /Broker \d is older than version 0\.6\.0/);

  await cluster.replace(2, "today's");
  assert.match(await demote(), /is in no ISR/);
  await produce("second");
  await cluster.replace("controller", "the released");
  await assert.rejects(demote, /the controller's version does not support demotion/);
  assert.doesNotMatch(await cluster.told("topics", "show", "t"), /demoted/);

  assert.equal(await cluster.told("consume", "t"), "first\nsecond\n");
  assert.deepEqual([...cluster.exits, ...cluster.damageLines], []);
  process.stdout.write("demotion: a demoted broker rejoins after a rollback of a broker or the controller to 0.5.0\n");
} finally {
  cluster.dispose();
}
