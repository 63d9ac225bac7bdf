import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { commitsIn, walFileName } from "../../../broker/storage/wal/commit-format.ts";
import { print } from "../../harness/histories/workload.ts";
import { verify } from "../cluster.ts";
import { BUSY_TOPIC, partitionOf } from "./ledger-load.ts";
import { walFileIdsOf } from "./stored-wal.ts";
import type { SyncedCluster } from "./synced-cluster.ts";

/** The only broker loses power, and one bit flips in the only copy of an acknowledged record. */
export async function reportDamage(synced: SyncedCluster): Promise<void> {
  const { cluster, load } = synced;
  const broker = cluster.brokers[0]!;
  const uncleanElections = async (): Promise<number> => (await cluster.status())!.uncleanElections;
  await load.during(() =>
    synced.untilWalIsUsed().then(() => synced.losePower({ stalls: false, writtenBack: () => 0 })),
  );
  const fileId = walFileIdsOf(broker)[0]!;
  const file = path.join(broker.options.directory, walFileName(fileId));
  const content = readFileSync(file);
  // Damage to the last commit cannot be told from a tear (docs/adr/0090).
  const last = commitsIn(content, fileId).reduce((a, b) => (a.sequence > b.sequence ? a : b));
  const record = load.absentFromSegments().findLast((name) => !last.entryBytes.includes(`${name}.`));
  assert(record !== undefined, "no acknowledged record is only in an earlier commit, so nothing was tested");
  content[content.indexOf(`${record}.`)]! ^= 1;
  writeFileSync(file, content);

  const { code, out } = await verify(broker);
  const folders = Array.from(out.matchAll(/the last records of (\S+) may be missing/g), ([, folder]) => folder);
  assert.deepEqual({ code, folders }, { code: 1, folders: [`${BUSY_TOPIC}-${partitionOf(record)}`] });
  assert(readFileSync(file).equals(content), "tidemark verify has changed the write-ahead log");

  const electionsBefore = await uncleanElections();
  await synced.startBrokers();
  assert.equal((await uncleanElections()) - electionsBefore, 1, "exactly one partition reports a possible loss");
  const lost = await load.unreadable();
  assert.deepEqual(new Set(lost.map(partitionOf)), new Set([partitionOf(record)]));
  print(`a damaged entry: ${folders[0]} is reported and lacks ${lost.length} records; the other partitions lack none`);
}
