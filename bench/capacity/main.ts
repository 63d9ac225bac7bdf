/* node bench/main.ts capacity: what one core carries, and at what latency. See bench/README.md. */
import { existsSync, rmSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { baseCheckout } from "../against/base-checkout.ts";
import { say } from "../figures/context.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { fsyncMsOf } from "../measurement/fsync-time.ts";
import { holdMemory } from "../measurement/memory.ts";
import { runBenchmark } from "../report/program.ts";
import {
  CACHE,
  describeKafka,
  describeRun,
  newResultFile,
  readResult,
  requireResumable,
  saveResult,
} from "../report/run.ts";
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { kafkaSystem } from "../../test/harness/systems/kafka-system.ts";
import type { System } from "../../test/harness/systems/system.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import { BrokerVolumes, describeLimits } from "../slow-disk/broker-volumes.ts";
import { diskTable } from "./disk-table.ts";
import { PARTITIONS } from "./driver.ts";
import { CLIENTS, driverProgram, versionOf } from "./driver-build.ts";
import { loadTable } from "./load-table.ts";
import { type Options, parseOptions } from "./options.ts";
import { publish, publishedPart, RESULT_FILE } from "./publish.ts";
import { type Product, productOf, type Result } from "./result.ts";
import { measureMissing } from "./run.ts";
import { capacityTable } from "./table.ts";

async function systemOf(name: Product, { base = "" }: Options): Promise<System> {
  if (name === "kafka") return kafkaSystem(await requiredJars());
  if (name === "tidemark") return tidemarkOf(root);
  if (existsSync(path.join(base, "cli", "tidemark"))) return tidemarkOf(path.resolve(base));
  return tidemarkOf(baseCheckout(base, { usage: `bench: ${base} is neither a commit nor the path of a checkout` }));
}

const readCapacity = (file: string): Result => readResult<Result>(file, "discarded");

const departuresOf = ({ limits, partitions }: Options): string[] => [
  ...(limits === undefined ? [] : [describeLimits(limits)]),
  ...(partitions === PARTITIONS ? [] : [`${partitions} partitions`]),
];

function resultToComplete(file: string, options: Options, isMemoryPinned: boolean): Result {
  const clients = CLIENTS.map((client) => `${client} ${versionOf(client)}`);
  const others = [describeKafka(), ...clients, ...departuresOf(options)];
  const current: Result = {
    ...describeRun(isMemoryPinned ? others : [...others, "free memory not pinned"]),
    p99MaxMs: options.p99MaxMs,
    ...(options.limits === undefined ? { fsyncMs: fsyncMsOf(CACHE) } : {}),
    rounds: [],
    discarded: [],
  };
  if (!existsSync(file)) return current;
  const saved = readCapacity(file);
  requireResumable({ earlier: saved, current }, ["p99MaxMs"]);
  const { kept = [], disturbed = [] } = Object.groupBy(saved.rounds, (round) =>
    round.isDisturbed ? "disturbed" : "kept",
  );
  return { ...saved, rounds: kept, discarded: [...saved.discarded, ...disturbed] };
}

async function measure(options: Options): Promise<void> {
  const file = options.resume ?? newResultFile("capacity");
  const { limits } = options;
  if (limits === undefined) requireDiskSpace(root);
  const systems = new Map<Product, System>();
  for (const name of new Set(options.systems.map(productOf))) systems.set(name, await systemOf(name, options));
  for (const client of options.clients) await driverProgram(client);
  const held = options.pinMemory ? await holdMemory(CACHE) : undefined;
  if (held !== undefined) say(held.says);
  const result = resultToComplete(file, options, (held?.pages ?? 0) > 0);
  const save = (): void => saveResult(file, result);
  save();
  say(`saving every round; ARGS="--resume ${file}" continues this run`);
  const directory = path.join(CACHE, `capacity-${process.pid}`);
  await using volumes = limits === undefined ? undefined : new BrokerVolumes(directory, limits);
  // An interrupted run would leave gigabytes behind.
  if (volumes === undefined)
    process.on("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  volumes?.delayFsyncs();
  await measureMissing({ options, systems, directory, volumes, result, save });
  held?.release();
  const tables = [capacityTable(result, options.rates), loadTable(result), volumes && diskTable(result)];
  console.log(`\n${tables.filter((table) => table !== undefined).join("\n\n")}\n\n${result.setup}`);
}

await runBenchmark(async () => {
  const options = parseOptions();
  if (options.publish === undefined) await measure(options);
  else {
    publish(publishedPart(readCapacity(options.publish), options), root);
    say(`written: README.md, docs/reference/benchmarks.md and ${RESULT_FILE}; run make format before you commit them`);
  }
  return 0;
});
