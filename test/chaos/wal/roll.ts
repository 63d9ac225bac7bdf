import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { releasedCheckout } from "#testing/checkout.ts";
import { cleanUpAtExit } from "../../harness/exit.ts";
import { print } from "../../harness/histories/workload.ts";
import { NEWEST_RELEASE } from "../../harness/releases.ts";
import { root } from "../../harness/root.ts";
import { intactReplaysOf } from "./stored-wal.ts";
import { SyncedCluster } from "./synced-cluster.ts";

/*
 * Part of `make compat-roll`: all brokers lose power with live write-ahead logs, and start again with the other
 * version, while producers write. First this version replays the release's logs, and then the release replays this
 * version's. After a failure, the data and the logs stay in .cache/chaos/.
 */

/** Acknowledged by the version that has replayed, before the check. */
const LATER_RECORDS_MIN = 100;

/** @returns the number of acknowledged records that only the replay can have restored. */
async function losePowerAndStart(synced: SyncedCluster, checkout: string): Promise<number> {
  const { cluster, load } = synced;
  const replays = cluster.brokers.map((broker) => intactReplaysOf(broker) + 1);
  const restoredCount = await load.during(async () => {
    await synced.untilWalIsUsed();
    await Promise.all([synced.losePower({ stalls: false, writtenBack: () => 0 }), cluster.controller.stop("SIGKILL")]);
    const { length } = load.absentFromSegments();
    assert(length > 0, "the segments had every acknowledged record, so the replay was not tested");
    await synced.start(checkout);
    await load.untilAcknowledged(LATER_RECORDS_MIN);
    return length;
  });
  assert.deepEqual(cluster.brokers.map(intactReplaysOf), replays, "a broker did not replay its whole write-ahead log");
  assert.equal((await cluster.status())?.uncleanElections, 0, "a partition had an unclean election");
  const lost = await load.unreadable();
  assert(lost.length === 0, `${lost.length} acknowledged records are lost, such as ${lost[0]}`);
  return restoredCount;
}

cleanUpAtExit();
const { from } = parseArgs({ options: { from: { type: "string", default: NEWEST_RELEASE } } }).values;
const released = releasedCheckout(from);
const runs = path.join(root, ".cache", "chaos");
mkdirSync(runs, { recursive: true });
const directory = mkdtempSync(path.join(runs, "power-loss-"));
print(`power-loss: in ${directory}`);
// 0.7.0 does not sync by default.
const topicConfig = { "flush.messages": "1" };
const options = { directory: path.join(directory, "cluster"), brokerCount: 3, checkout: released, topicConfig };
await SyncedCluster.run(options, async (synced) => {
  for (const [step, checkout] of Object.entries({
    [`upgrade from ${from}`]: root,
    [`rollback to ${from}`]: released,
  })) {
    const restoredCount = await losePowerAndStart(synced, checkout);
    const counts = `${synced.load.acknowledged.size} acknowledged records read, of which ${restoredCount}`;
    print(`power-loss: ${step}: ${counts} were only in the write-ahead logs`);
  }
});
rmSync(directory, { recursive: true });
