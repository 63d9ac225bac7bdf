/*
 * unshare --mount node test/chaos/power-cuts/main.ts [--seed N] [--cuts N] [BROKERS...]
 * Power cuts of real ext4 file systems under default settings. Exit code 1 on a failure; the images and the logs stay
 * in .cache/chaos/ then.
 */
import { randomInt } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { franzGo } from "../../harness/clients/installers.ts";
import { cleanUpAtExit } from "../../harness/exit.ts";
import { print } from "../../harness/histories/workload.ts";
import { SeededRandom } from "../../harness/random.ts";
import { root } from "../../harness/root.ts";
import { ChaosCluster } from "../cluster.ts";
import { tiedToThisProcess } from "../member.ts";
import { PowerCuts } from "./cuts.ts";

async function main(): Promise<void> {
  const options = { seed: { type: "string" }, cuts: { type: "string", default: "20" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const [seed, cutCount] = [Number(values.seed ?? randomInt(2 ** 31)), Number(values.cuts)];
  if (!Number.isSafeInteger(seed)) throw new Error("SEED must be an integer");
  if (!Number.isSafeInteger(cutCount) || cutCount < 1) throw new Error("--cuts must be a positive integer");
  const brokerCounts = positionals.length > 0 ? positionals.map(Number) : [3, 1];
  if (!brokerCounts.every((count) => count === 1 || count === 3)) throw new Error("S must be 1 or 3 brokers");
  const client = await franzGo();
  if (!client.ok) throw new Error(`the client needs Go: ${client.reason}`);

  const runs = path.join(root, ".cache", "chaos");
  mkdirSync(runs, { recursive: true });
  for (const brokerCount of brokerCounts) {
    const directory = mkdtempSync(path.join(runs, `power-cuts-${seed}-`));
    print(`power-cuts: a cluster of ${brokerCount}, seed ${seed}, in ${directory}`);
    const config = { "offsets.topic.replication.factor": String(brokerCount) };
    const cluster = await ChaosCluster.create({ directory, brokerCount, islands: null, store: null, config });
    const cuts = new PowerCuts(cluster, new SeededRandom(seed, "power cuts"));
    await Promise.race([cuts.run(cutCount, tiedToThisProcess(client.command)), cluster.whenFailed]);
    rmSync(directory, { recursive: true });
  }
  print("power-cuts: passed");
}

cleanUpAtExit();
try {
  await main();
  process.exit(0);
} catch (error) {
  print(`power-cuts: FAILED: ${Error.isError(error) ? error.message : String(error)}`);
  process.exit(1);
}
