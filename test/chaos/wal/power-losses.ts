import assert from "node:assert/strict";
import { until } from "#testing/until.ts";
import {
  judge,
  LIVENESS,
  PARTITIONS,
  print,
  record,
  TOPIC,
  untilEachCommits,
} from "../../harness/histories/workload.ts";
import type { Worker } from "../../harness/histories/worker.ts";
import type { Command } from "../../harness/program.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { type ChaosCluster, verify } from "../cluster.ts";
import { randomTearing } from "../power/machine.ts";
import { damagedReplaysOf, hasWrapped, intactReplaysOf, walFileIdsOf, walMembersOf } from "./stored-wal.ts";
import type { SyncedCluster } from "./synced-cluster.ts";

const TORN_SHARE = 0.5;
/** Of each client, between the creation of the write-ahead log and the power loss. */
const COMMITS_MIN = 5;

const ROUNDS = [
  { name: "power loss after the ring has wrapped", wraps: true, stalls: false, tears: false },
  { name: "power loss while flushes stall", wraps: false, stalls: true, tears: false },
  { name: "power loss with torn writes", wraps: false, stalls: true, tears: true },
] as const;

interface Round {
  readonly round: (typeof ROUNDS)[number];
  readonly workers: readonly Worker[];
  readonly random: SeededRandom;
}

const uncleanElectionsOf = async (cluster: ChaosCluster): Promise<number> => (await cluster.status())!.uncleanElections;

/** Returns the number of acknowledged records that only the replay can have restored. */
async function strike(synced: SyncedCluster, { round, workers, random }: Round): Promise<number> {
  const { load } = synced;
  const { brokers } = synced.cluster;
  const writtenBack = (unsyncedBytes: number): number =>
    round.tears && random.chance(TORN_SHARE) ? random.below(unsyncedBytes) : 0;
  await untilEachCommits(workers);
  const lost = await load.during(async () => {
    await synced.untilWalIsUsed();
    if (round.wraps) await until("the rings wrap", () => brokers.every(hasWrapped), { ...LIVENESS, stepMs: 1000 });
    for (let count = 0; count < COMMITS_MIN; count++) await untilEachCommits(workers);
    return await synced.losePower({ stalls: round.stalls, writtenBack, ...(round.tears && randomTearing(random)) });
  });
  const hasTransactions = brokers.every((broker) =>
    walMembersOf(broker).some(({ folder }) => folder.startsWith(TOPIC)),
  );
  assert(hasTransactions, "the transactions did not use the write-ahead log");
  const restored = load.absentFromSegments().length;
  const replays = brokers.map((broker) => intactReplaysOf(broker) + 1);
  const electionsBefore = await uncleanElectionsOf(synced.cluster);
  await synced.startBrokers();
  assert(
    brokers.every((broker) => damagedReplaysOf(broker) === 0),
    "a broker took a torn commit for damage",
  );
  if (!round.tears) {
    assert.deepEqual(brokers.map(intactReplaysOf), replays, "a broker found its write-ahead log torn");
  }
  assert.equal(await uncleanElectionsOf(synced.cluster), electionsBefore, "a partition had an unclean election");
  const unreadable = await load.unreadable();
  assert(unreadable.length === 0, `${round.name}: ${unreadable.length} records are lost, such as ${unreadable[0]}`);
  const revertedBytes = lost.reduce((sum, file) => sum + file.revertedBytes, 0);
  const counts = `${load.acknowledged.size} acknowledged records read, of which ${restored} were in no segment`;
  print(`${round.name}: ${revertedBytes} overwritten bytes reverted; ${counts}`);
  return restored;
}

/** All brokers lose power under load, with transactions. No acknowledged record may be lost. */
export async function survivePowerLosses(
  synced: SyncedCluster,
  { client, random }: { client: Command; random: SeededRandom },
): Promise<void> {
  const { cluster } = synced;
  await synced.createTopic(TOPIC, PARTITIONS);
  let restored = 0;
  const strikeAll = async (workers: readonly Worker[]): Promise<string[]> => {
    for (const round of ROUNDS) restored += await strike(synced, { round, workers, random });
    return ROUNDS.map(({ name }) => name);
  };
  const history = await record(cluster, { command: client, pauseMs: 20, rereads: false, strike: strikeAll });
  assert(judge(history), "the history has anomalies, or proves nothing");
  assert(restored > 0, "the segments had every acknowledged record, so the replay was not tested");
  await Promise.all(cluster.brokers.map((broker) => broker.stop("SIGTERM")));
  for (const broker of cluster.brokers) {
    assert.deepEqual(walFileIdsOf(broker), [], "a clean shutdown left a write-ahead log");
    const { code, out, err } = await verify(broker);
    assert(code === 0, `tidemark verify rejects ${broker.options.name}: ${out}${err}`);
  }
}

/** The brokers have the bug of early-acknowledgement.ts. */
export async function catchEarlyAcknowledgement(synced: SyncedCluster): Promise<void> {
  await synced.load.during(async () => {
    await synced.untilWalIsUsed();
    await synced.losePower({ stalls: true, writtenBack: () => 0 });
  });
  await synced.startBrokers();
  const { length } = await synced.load.unreadable();
  assert(length > 0, "an acknowledgement before the flush was not detected");
  print(`the injected bug was detected: ${length} acknowledged records are lost`);
}
