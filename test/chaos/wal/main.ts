/*
 * node test/chaos/wal/main.ts [--seed N] [SCENARIO...]
 * Power losses and damage of real brokers that use their write-ahead logs. Exit code 1 on a failure;
 * data and logs stay in .cache/chaos/ then.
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
import { tiedToThisProcess } from "../member.ts";
import { reportDamage } from "./damage.ts";
import { catchEarlyAcknowledgement, survivePowerLosses } from "./power-losses.ts";
import { SyncedCluster, type SyncedOptions } from "./synced-cluster.ts";

interface Scenario extends Omit<SyncedOptions, "directory"> {
  readonly play: (synced: SyncedCluster) => Promise<void>;
}

function scenariosOf(seed: number): Map<string, Scenario> {
  const losePower = async (synced: SyncedCluster): Promise<void> => {
    const client = await franzGo();
    if (!client.ok) throw new Error(`the client needs Go: ${client.reason}`);
    await survivePowerLosses(synced, {
      client: tiedToThisProcess(client.command),
      random: new SeededRandom(seed, "wal"),
    });
  };
  return new Map<string, Scenario>([
    ["injected-bug", { brokerCount: 1, preloads: ["early-acknowledgement.ts"], play: catchEarlyAcknowledgement }],
    ["three-brokers", { brokerCount: 3, play: losePower }],
    ["one-broker", { brokerCount: 1, play: losePower }],
    ["damage", { brokerCount: 1, play: reportDamage }],
  ]);
}

async function main(): Promise<void> {
  const options = { seed: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const seed = Number(values.seed ?? randomInt(2 ** 31));
  if (!Number.isSafeInteger(seed)) throw new Error("SEED must be an integer");
  const scenarios = scenariosOf(seed);
  const all = [...scenarios.keys()];
  if (!positionals.every((name) => scenarios.has(name))) throw new Error(`S must be among ${all.join(", ")}`);

  const runs = path.join(root, ".cache", "chaos");
  mkdirSync(runs, { recursive: true });
  const directory = mkdtempSync(path.join(runs, `wal-${seed}-`));
  for (const name of positionals.length > 0 ? positionals : all) {
    print(`chaos-wal: ${name}, seed ${seed}, in ${directory}`);
    const { play, ...cluster } = scenarios.get(name)!;
    await SyncedCluster.run({ ...cluster, directory: path.join(directory, name) }, play);
  }
  rmSync(directory, { recursive: true });
  print("chaos-wal: passed");
}

cleanUpAtExit();
try {
  await main();
  process.exit(0);
} catch (error) {
  print(`chaos-wal: FAILED: ${Error.isError(error) ? error.message : String(error)}`);
  process.exit(1);
}
