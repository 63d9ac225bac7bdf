/* node bench/main.ts capacity: what one core carries, and at what latency. See bench/README.md. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { baseCheckout } from "../against/base-checkout.ts";
import { messagesOf, say } from "../figures/context.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { holdMemory } from "../measurement/memory.ts";
import { describeSetup, today } from "../report/document.ts";
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { kafkaSystem } from "../../test/harness/systems/kafka-system.ts";
import { killStartedAtExit, type System } from "../../test/harness/systems/system.ts";
import { tidemarkOf } from "../../test/harness/systems/tidemark-system.ts";
import { BrokerVolumes, describeLimits } from "../slow-disk/broker-volumes.ts";
import { diskTable } from "./disk-table.ts";
import { PARTITIONS } from "./driver.ts";
import { CLIENTS, driverProgram, versionOf } from "./driver-build.ts";
import { type Options, parseOptions } from "./options.ts";
import { publish, publishedPart, RESULT_FILE } from "./publish.ts";
import { type Product, productOf, type Result, type SystemName } from "./result.ts";
import { measureMissing } from "./run.ts";
import { capacityTable } from "./table.ts";

const CACHE = path.join(root, ".cache", "bench");

async function systemOf(name: Product, { base = "" }: Options): Promise<System> {
  if (name === "kafka") return kafkaSystem(await requiredJars());
  if (name === "tidemark") return tidemarkOf(root);
  if (existsSync(path.join(base, "cli", "tidemark"))) return tidemarkOf(path.resolve(base));
  return tidemarkOf(baseCheckout(base, { usage: `bench: ${base} is neither a commit nor the path of a checkout` }));
}

function readResult(file: string): Result {
  const result = JSON.parse(readFileSync(file, "utf8")) as Result;
  if (!Array.isArray(result.discarded)) throw new Error(`${file} is not a result of make bench-capacity`);
  return result;
}

const departuresOf = ({ limits, partitions, p99Max }: Options): string[] => [
  ...(limits === undefined ? [] : [describeLimits(limits)]),
  ...(partitions === PARTITIONS ? [] : [`${partitions} partitions`]),
  ...(p99Max === undefined ? [] : [`highest rate with a p99 of at most ${p99Max} ms`]),
];

function resultToComplete(file: string, options: Options, isMemoryPinned: boolean): Result {
  const clients = CLIENTS.map((client) => `${client} ${versionOf(client)}`);
  const setup = [
    describeSetup(),
    ...clients,
    ...departuresOf(options),
    ...(isMemoryPinned ? [] : ["free memory not pinned"]),
  ].join(", ");
  if (!existsSync(file)) return { date: today(), setup, rounds: [], discarded: [] };
  const saved = readResult(file);
  if (saved.setup !== setup) throw new Error(`${file} was measured on another setup: ${saved.setup}`);
  const { kept = [], disturbed = [] } = Object.groupBy(saved.rounds, (round) =>
    round.isDisturbed ? "disturbed" : "kept",
  );
  return { ...saved, rounds: kept, discarded: [...saved.discarded, ...disturbed] };
}

async function measure(options: Options): Promise<void> {
  const file = options.resume ?? path.join(CACHE, `capacity-${new Date().toISOString().replace(/:|\..*/g, "")}.json`);
  const { limits } = options;
  if (limits === undefined) requireDiskSpace(root);
  const systems = new Map<SystemName, System>();
  for (const name of options.systems) systems.set(name, await systemOf(productOf(name), options));
  for (const client of options.clients) await driverProgram(client);
  const held = options.pinMemory ? await holdMemory(CACHE) : undefined;
  if (held !== undefined) say(held.says);
  const result = resultToComplete(file, options, (held?.pages ?? 0) > 0);
  const save = (): void => {
    writeFileSync(`${file}.new`, JSON.stringify(result));
    renameSync(`${file}.new`, file);
  };
  mkdirSync(path.dirname(file), { recursive: true });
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
  const tables = [capacityTable(result, options.rates), ...(volumes === undefined ? [] : [diskTable(result)])];
  console.log(`\n${tables.join("\n\n")}\n\n${result.setup}`);
}

killStartedAtExit();
try {
  const options = parseOptions();
  if (options.publish === undefined) await measure(options);
  else {
    publish(publishedPart(readResult(options.publish), options.brokers), root);
    say(`written: README.md, docs/reference/benchmarks.md and ${RESULT_FILE}`);
  }
} catch (error) {
  console.error(`bench: ${messagesOf(error).join(": ")}`);
  process.exit(1);
}
