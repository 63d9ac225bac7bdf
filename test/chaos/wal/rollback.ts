import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { partitionKey } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
import { until } from "#testing/until.ts";
import { print } from "../../harness/histories/workload.ts";
import type { ChaosCluster } from "../cluster.ts";
import type { Member } from "../member.ts";
import { BUSY_PARTITIONS, BUSY_TOPIC } from "./ledger-load.ts";
import { intactReplaysOf, walFileIdsOf, walMembersOf } from "./stored-wal.ts";
import type { SyncedCluster } from "./synced-cluster.ts";

/** Synced, but not written while the write-ahead log exists. */
const IDLE_TOPIC = "idle";
const IDLE_PARTITIONS = 4;
const REFUSAL_MS_MAX = 30_000;

const keysOf = (partitions: readonly PartitionName[]): string[] => partitions.map(partitionKey).sort();

/** The leader epoch of each partition's last lossy election. */
async function lossyEpochs(cluster: ChaosCluster): Promise<Map<string, number | undefined>> {
  const status = await cluster.status();
  assert(status !== null, "the controller does not respond");
  return new Map(status.partitions.map((row) => [partitionKey(row), row.lossyEpoch]));
}

/**
 * Runs the broker of `checkout` during `work`. Returns the partitions that it has reported as incomplete: it is their
 * only replica, so each has had a lossy election.
 */
async function runReleased(cluster: ChaosCluster, checkout: string, work: () => Promise<void>): Promise<string[]> {
  const broker = cluster.brokers[0]!;
  const { command } = broker.options;
  const before = await lossyEpochs(cluster);
  broker.start({ ...command, args: command.args.with(-2, path.join(checkout, "broker/main.ts")) });
  await cluster.untilHealthy();
  await work();
  const after = await lossyEpochs(cluster);
  await broker.stop("SIGTERM");
  return [...after.keys()].filter((key) => after.get(key) !== before.get(key)).sort();
}

/** Rolls the only broker back to the release in `checkout`, after a clean shutdown and after a power loss. */
export async function rollBack(synced: SyncedCluster, checkout: string): Promise<void> {
  const { cluster, load } = synced;
  const broker = cluster.brokers[0]!;
  const expectAllRecords = async (): Promise<void> =>
    assert.equal((await load.unreadable()).length, 0, "records are lost");
  await synced.createTopic(IDLE_TOPIC, IDLE_PARTITIONS);
  await cluster.write(IDLE_TOPIC, { values: ["a", "b", "c", "d"], partitions: IDLE_PARTITIONS });

  await load.during(() => synced.untilWalIsUsed().then(() => broker.stop("SIGTERM")));
  assert.deepEqual(await runReleased(cluster, checkout, expectAllRecords), []);
  print(`after a clean shutdown: no partition reported, ${load.acknowledged.size} acknowledged records read`);

  const losePower = async (): Promise<void> => {
    await synced.startBrokers();
    await load.during(() =>
      synced.untilWalIsUsed().then(() => synced.losePower({ stalls: false, writtenBack: () => 0 })),
    );
    assert(load.absentFromSegments().length > 0, "the segments had every acknowledged record, so nothing was tested");
  };
  await losePower();
  await synced.startBrokers();
  await broker.stop("SIGTERM");
  assert.deepEqual(await runReleased(cluster, checkout, expectAllRecords), []);
  print("after a power loss, a replay and a clean shutdown: no partition reported, every acknowledged record read");

  await losePower();
  const members = walMembersOf(broker);
  assert.deepEqual(new Set(members.map(({ folder }) => folder.split("-")[0])), new Set([BUSY_TOPIC]));
  const absent = load.absentFromSegments();
  for (const name of absent) load.acknowledged.delete(name);
  // The new records take the offsets and file positions of the live entries, so a later replay would destroy them.
  const overwrite = (): Promise<void> => load.during(() => synced.untilAcknowledged(2 * absent.length));
  assert.deepEqual(await runReleased(cluster, checkout, overwrite), keysOf(members));
  print(`after a power loss: exactly the ${BUSY_PARTITIONS} partitions of the write-ahead log reported`);

  const replays = intactReplaysOf(broker);
  await synced.startBrokers();
  await expectAllRecords();
  assert.deepEqual([intactReplaysOf(broker), walFileIdsOf(broker)], [replays, []]);
  assert.deepEqual(load.absentFromSegments(), []);
  await until("the records that were not replayed are set aside", () => areSetAside(broker, absent), {
    retriesErrors: true,
  });
  print(`after the next upgrade: nothing replayed, ${absent.length} records set aside`);
}

/** Version 0.1.0 cannot report the partitions of a write-ahead log, so it must not start before the replay. */
export async function rollBackToFirstRelease(synced: SyncedCluster, checkout: string): Promise<void> {
  const { cluster, load } = synced;
  const broker = cluster.brokers[0]!;
  await load.during(() =>
    synced.untilWalIsUsed().then(() => synced.losePower({ stalls: false, writtenBack: () => 0 })),
  );
  const absent = load.absentFromSegments();
  assert(absent.length > 0, "the segments had every acknowledged record, so nothing was tested");
  const args = [path.join(checkout, "broker/main.ts"), broker.options.command.args.at(-1)!];
  const refused = spawnSync(process.execPath, args, { encoding: "utf8", timeout: REFUSAL_MS_MAX });
  assert.match(refused.stdout + refused.stderr, /meta\.properties in the data folder is unreadable/);
  print(`after a power loss: the release exits with code ${refused.status}`);

  await synced.startBrokers();
  await load.during(() => synced.untilWalIsUsed().then(() => broker.stop("SIGTERM")));
  const expectAllRecords = async (): Promise<void> => assert.deepEqual(await load.unreadable(), []);
  assert.deepEqual(await runReleased(cluster, checkout, expectAllRecords), []);
  print(`after a replay of ${absent.length} records and a clean shutdown: the release serves every record`);
}

function areSetAside({ options: { directory } }: Member, records: readonly string[]): boolean {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  const segments = names.filter((name) => name.startsWith("set-aside.") && name.endsWith(".log"));
  const text = segments.map((name) => readFileSync(path.join(directory, name), "latin1")).join("");
  return records.every((record) => text.includes(`${record}.`));
}
