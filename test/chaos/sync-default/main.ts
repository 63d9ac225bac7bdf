import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import type { ControllerStatus, PartitionStatus } from "#contract/controller-status.ts";
import { releasedCheckout } from "#testing/checkout.ts";
import { until } from "#testing/until.ts";
import type { Member } from "../member.ts";
import type { LostBytes } from "../power/machine.ts";
import { BUSY_PARTITIONS, BUSY_TOPIC, LedgerLoad, partitionOf } from "../wal/ledger-load.ts";
import { SyncedCluster } from "../wal/synced-cluster.ts";
import { cleanUpAtExit } from "../../harness/exit.ts";
import { print } from "../../harness/histories/workload.ts";
import { root } from "../../harness/root.ts";
import { IDLE_TOPIC, MixedCluster } from "./mixed-cluster.ts";

/*
 * Part of `make compat-roll`: topics without a setting are synced once no broker runs 0.7.0, and no longer after a
 * rollback. Both directions run in both orders, under load. After a failure, data and logs stay in .cache/chaos/.
 */

/** The last release that does not sync by default. */
const RELEASE = "69ca4b0f";
/** The background sync would hide a record that the new default has left unsynced. */
const CONFIG = { "log.unsynced.max.age.ms": "-1" };

type Three = readonly [Member, Member, Member];

interface Outcome {
  readonly files: readonly LostBytes[];
  /** The partitions that have had an unclean election, each with the result of its check for a loss. */
  readonly reported: ReadonlyMap<string, string>;
}

function reportedBetween(before: ControllerStatus, { topics, partitions }: ControllerStatus): Outcome["reported"] {
  const nameOf = ({ topicId, partition }: PartitionStatus): string =>
    `${topics.find((topic) => topic.topicId === topicId)!.name}-${partition}`;
  const epochs = new Map(before.partitions.map((row) => [nameOf(row), row.leaderEpoch]));
  const rows = partitions.filter((row) => (row.lossCheck?.leaderEpoch ?? -1) > epochs.get(nameOf(row))!);
  return new Map(rows.map((row) => [nameOf(row), row.lossCheck!.result]));
}

/** Under load, all brokers lose power after `steps`, and start again. */
async function losePower(mixed: MixedCluster, steps: () => Promise<void>): Promise<Outcome> {
  const { cluster } = mixed.harness;
  const outcome = await mixed.underLoad(async () => {
    const before = (await cluster.status())!;
    await steps();
    const files = await mixed.harness.losePower({ stalls: false, writtenBack: () => 0 });
    for (const broker of cluster.brokers) mixed.start(broker);
    await mixed.untilSettled();
    return { files, reported: reportedBetween(before, (await cluster.status())!) };
  });
  await expectIntact(mixed.explicit);
  return outcome;
}

async function expectIntact(...loads: readonly LedgerLoad[]): Promise<void> {
  const lost = (await Promise.all(loads.map((load) => load.unreadable()))).flat();
  assert(lost.length === 0, `${lost.length} acknowledged records are lost, such as ${lost[0]}`);
}

/** As with 0.7.0, unsynced records may be lost. Every partition must return, and report its loss. */
async function losePowerDuringUpgrade(mixed: MixedCluster): Promise<void> {
  const { controller, brokers } = mixed.harness.cluster;
  // The first step is the state of a cluster with a pinned `spec.image`.
  const { reported } = await losePower(mixed, () => mixed.roll(controller, ...brokers.slice(0, 2)));
  const lost = await mixed.byDefault.unreadable();
  assert(lost.length > 0, "no unsynced record was lost, so the power loss was not tested");
  const silent = lost.filter((name) => (reported.get(`${BUSY_TOPIC}-${partitionOf(name)}`) ?? "none") === "none");
  assert(silent.length === 0, `${silent.length} records are lost without a report, such as ${silent[0]}`);
  for (const name of lost) mixed.byDefault.acknowledged.delete(name);
  print(`sync-default: a power loss during the upgrade: ${lost.length} unsynced records are lost, and reported`);
}

/** A paused follower misses the start of the default. After its return, a power loss must lose nothing. */
async function finishUpgradeWithLaggingFollower(mixed: MixedCluster): Promise<void> {
  const { cluster } = mixed.harness;
  const [lagging, running, last] = cluster.brokers as Three;
  const idle = new LedgerLoad(cluster, { topic: IDLE_TOPIC, pauseMs: 200 });
  await idle.during(() => idle.untilAcknowledged(BUSY_PARTITIONS));
  const { files, reported } = await losePower(mixed, async () => {
    process.kill(lagging.pid!, "SIGSTOP");
    const hasLeft = async (): Promise<boolean | undefined> =>
      (await cluster.status())?.partitions.every(({ isr }) => !isr.some((id) => id === 0));
    await until("the paused broker leaves every ISR", hasLeft);
    // A clean stop would sync the records of 0.7.0.
    await mixed.switchVersion(last, "SIGKILL");
    await mixed.untilAgreed([running, last]);
    process.kill(lagging.pid!, "SIGCONT");
    await mixed.untilSettled();
  });
  // The records would also be readable if only one replica had synced them.
  const cut = files.map(({ file }) => file).filter((file) => file.includes(`/${IDLE_TOPIC}-`) && file.endsWith(".log"));
  assert.deepEqual(cut, [], "a replica has not synced the records from before the upgrade");
  assert.deepEqual([...reported.keys()], ["unsynced-0"], "only the topic that turns syncing off may report a loss");
  await expectIntact(mixed.byDefault, idle);
  print("sync-default: a power loss after the upgrade: no synced partition loses a record, or reports a loss");
}

/** The longest produce latency from the start of the upgraded broker until the cluster has settled. */
async function upgradeTimed(mixed: MixedCluster, broker: Member): Promise<string> {
  await mixed.switchVersion(broker);
  // The broker's stop has moved leaders, which is not measured.
  await mixed.byDefault.untilAcknowledged(6 * BUSY_PARTITIONS);
  mixed.byDefault.latencyMsMax = 0;
  await mixed.untilSettled();
  return `${Math.round(mixed.byDefault.latencyMsMax)} ms`;
}

async function rollInOtherOrders(mixed: MixedCluster): Promise<void> {
  const { controller, brokers } = mixed.harness.cluster;
  const [first, second] = brokers as Three;
  // A rollback and an upgrade, each with the brokers first.
  await mixed.roll(...brokers, controller, ...brokers, controller);
  // A rollback with the controller first. Its return leaves two brokers to upgrade, without a lagging follower.
  await mixed.roll(controller, first, second, controller);
  const [without, granting] = [await upgradeTimed(mixed, first), await upgradeTimed(mixed, second)];
  print(`sync-default: longest produce latency: ${granting} as the default starts, ${without} for the broker before`);
}

cleanUpAtExit();
const released = releasedCheckout(RELEASE);
const runs = path.join(root, ".cache", "chaos");
mkdirSync(runs, { recursive: true });
const directory = mkdtempSync(path.join(runs, "sync-default-"));
print(`sync-default: in ${directory}`);
const options = { directory: path.join(directory, "cluster"), brokerCount: 3, checkout: released, config: CONFIG };
await SyncedCluster.run(options, async (harness) => {
  const mixed = new MixedCluster(harness, released);
  await mixed.createTopics();
  await mixed.underLoad(() => mixed.untilSettled());
  await losePowerDuringUpgrade(mixed);
  await finishUpgradeWithLaggingFollower(mixed);
  await mixed.underLoad(() => rollInOtherOrders(mixed));
  await expectIntact(mixed.byDefault, mixed.explicit);
});
rmSync(directory, { recursive: true });
