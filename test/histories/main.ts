/*
 * node test/histories/main.ts [MINUTES] [--seed N] [--unsynced]
 * Clients poll and send in transactions while they, the brokers and the controller are killed and paused, as in
 * Jepsen's workload for Kafka. Exit code 1 when their history has an anomaly; it is kept in .cache/ then.
 */
import { randomInt } from "node:crypto";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { UNSYNCED } from "#contract/sync-default.ts";
import { Cluster } from "../harness/clients/cluster.ts";
import { franzGo } from "../harness/clients/installers.ts";
import { cleanUpAtExit } from "../harness/exit.ts";
import { SeededRandom } from "../harness/random.ts";
import { clientFaults, processFaults, strike } from "../harness/histories/faults.ts";
import { CONFIG, judge, PARTITIONS, print, record, TOPIC } from "../harness/histories/workload.ts";
import { root } from "../harness/root.ts";

async function main(): Promise<void> {
  const options = { seed: { type: "string" }, unsynced: { type: "boolean", default: false } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const [minutes, seed] = [Number(positionals[0] ?? 2), Number(values.seed ?? randomInt(2 ** 31))];
  if (!(minutes > 0)) throw new Error("MINUTES is a number above 0, as in: make histories MINUTES=10");
  if (!Number.isSafeInteger(seed)) throw new Error("SEED must be an integer");
  print(`histories: seed ${seed}, ${minutes} minutes`);
  const client = await franzGo();
  if (!client.ok) throw new Error(`the client needs Go: ${client.reason}`);
  const cluster = new Cluster([]);
  process.once("exit", () => cluster.abandon());
  await using _ = { [Symbol.asyncDispose]: () => cluster.dispose() };
  await cluster.start({ ...CONFIG, ...(values.unsynced ? UNSYNCED : {}) });
  await cluster.makeTopic(TOPIC, { partitions: PARTITIONS, config: { "min.insync.replicas": "2" } });
  const random = new SeededRandom(seed, "faults");
  const history = await record(cluster, {
    command: client.command,
    pauseMs: 0,
    rereads: false,
    strike: (workers) =>
      strike([processFaults(cluster), clientFaults(workers)], {
        random,
        endMs: Date.now() + minutes * 60_000,
        settle: () => cluster.untilInSync(),
      }),
  });
  if (judge(history)) return;
  const file = path.join(root, ".cache", "history.json");
  writeFileSync(file, JSON.stringify(history));
  throw new Error(`the history is in ${file}`);
}

cleanUpAtExit();
try {
  await main();
  process.exit(0);
} catch (error) {
  print(`histories: ${Error.isError(error) ? error.message : String(error)}`);
  process.exit(1);
}
