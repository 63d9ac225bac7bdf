/*
 * node test/chaos/main.ts [--minutes N] [--seed N] [--store] [--unsynced]
 * The clients and the checker of test/histories, while files are damaged, processes are killed and paused, the
 * network is partitioned, and brokers lose power. With --store the topics are tiered, and the object store fails too.
 * Exit code 1 on a failure; data and logs stay in .cache/chaos/ then.
 */
import { spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { cleanUpAtExit } from "../harness/exit.ts";
import { root } from "../harness/root.ts";
import { Islands } from "../harness/systems/islands.ts";
import { franzGo } from "../harness/clients/installers.ts";
import { print } from "../harness/histories/workload.ts";
import { SeededRandom } from "../harness/random.ts";
import { ChaosCluster, ISLANDS } from "./cluster.ts";
import { tiedToThisProcess } from "./member.ts";
import { configOf, planOf, run } from "./run.ts";
import { STORE_ISLAND, startStore, TIERING_CONFIG } from "./tiering.ts";

const SHOWN_MAX = 20;

const messageOf = (error: unknown): string => (Error.isError(error) ? error.message : String(error));

function openIslands(count: number): Islands | null {
  try {
    return Islands.open(count);
  } catch {
    print("chaos: running without network partitions: creating network namespaces requires root and iproute2");
    return null;
  }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      minutes: { type: "string" },
      seed: { type: "string" },
      store: { type: "boolean", default: false },
      unsynced: { type: "boolean", default: false },
    },
  });
  const [minutes, seed] = [Number(values.minutes ?? 2), Number(values.seed ?? randomInt(2 ** 31))];
  if (!(minutes > 0 && Number.isFinite(minutes))) throw new Error("MINUTES must be a number above 0");
  if (!Number.isSafeInteger(seed)) throw new Error("SEED must be an integer");
  if (spawnSync("setpriv", ["--version"]).status !== 0) throw new Error("this test requires Linux with util-linux");
  const client = await franzGo();
  if (!client.ok) throw new Error(`the client needs Go: ${client.reason}`);

  const runs = path.join(root, ".cache", "chaos");
  mkdirSync(runs, { recursive: true });
  const directory = mkdtempSync(path.join(runs, `seed-${seed}-`));
  print(`chaos: seed ${seed}, ${minutes} minutes, in ${directory}`);
  const plan = planOf(minutes, { isUnsynced: values.unsynced });
  const islands = openIslands(values.store ? STORE_ISLAND + 1 : ISLANDS);
  const store = values.store ? await startStore(directory, islands) : null;
  const config = { ...configOf(plan), ...(store === null ? {} : TIERING_CONFIG) };
  const cluster = await ChaosCluster.create({ directory, islands, config, store });
  const options = { plan, random: new SeededRandom(seed, "chaos"), client: tiedToThisProcess(client.command) };
  const failures = await Promise.race([run(cluster, options), cluster.whenFailed]).catch((error: unknown) => [
    messageOf(error),
  ]);
  for (const failure of failures.slice(0, SHOWN_MAX)) print(`FAILED: ${failure}`);
  if (failures.length > 0) throw new Error(`seed ${seed} failed; data, logs and faults.log are in ${directory}`);
  await store?.stop();
  rmSync(directory, { recursive: true });
  print(`chaos: seed ${seed}, ${minutes} minutes: no anomaly, no unexpected exit, all replicas in sync and intact`);
}

cleanUpAtExit();
try {
  await main();
  process.exit(0);
} catch (error) {
  print(`chaos: ${messageOf(error)}`);
  process.exit(1);
}
