/*
 * node bench/tiering/main.ts [PART...]
 * Measures tiered storage. docs/benchmarks.md describes the method.
 */
import { rmSync } from "node:fs";
import { loadavg } from "node:os";
import { Argument, Command, InvalidArgumentError } from "commander";
import { STORE_ENV } from "../systems/s3-server.ts";
import { say } from "../figures/context.ts";
import { describeMachine } from "../measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import { kafkaJars } from "../systems/jars.ts";
import { killStartedAtExit } from "../systems/system.ts";
import { javaClient } from "../workloads/client.ts";
import { DIRECTORY, type Sizes } from "./bench.ts";
import { measureBesideKafka } from "./beside-kafka.ts";
import { measureColdReads } from "./cold-reads.ts";
import { measureLatency } from "./latency.ts";
import { measureMemory } from "./memory.ts";
import { measureProduce } from "./produce.ts";
import { measureReplacedBroker } from "./replaced-broker.ts";

async function requiredJars(): Promise<string> {
  const jars = await kafkaJars();
  if (!jars.ok) throw new Error(`this part needs Kafka's programs: ${jars.reason}`);
  return jars.folder;
}

const PARTS: Record<string, (sizes: Sizes) => Promise<void>> = {
  produce: async (sizes) => measureProduce(sizes, javaClient(await requiredJars())),
  latency: measureLatency,
  cold: measureColdReads,
  replace: measureReplacedBroker,
  memory: measureMemory,
  kafka: async (sizes) => measureBesideKafka(sizes, await requiredJars()),
};

function positive(text: string): number {
  if (!(Number(text) > 0 && Number.isFinite(Number(text)))) throw new InvalidArgumentError("Use a positive number.");
  return Number(text);
}

const command = new Command("make bench-tiering")
  .addArgument(new Argument("[parts...]", "measure only these parts").choices(Object.keys(PARTS)))
  .option("--rounds <count>", "measure each figure this many times", positive, 3)
  .option("--seconds <seconds>", "run each round this long", positive, 10)
  .option("--backlog <GB>", "read a cold partition of this size", positive, 1)
  .option("--history <GB>", "replace a broker with this history; needs four times as much disk space", positive, 10)
  .option("--kafka-warm-up <seconds>", "warm up Kafka at least this long", positive, FULL_WARM_UP.kafkaMinimumMs / 1000)
  .option("--no-pin", "do not pin free memory")
  .parse();
const flags = command.opts<
  Record<"rounds" | "seconds" | "backlog" | "history" | "kafkaWarmUp", number> & { pin: boolean }
>();
const sizes: Sizes = {
  rounds: Math.ceil(flags.rounds),
  windowMs: flags.seconds * 1000,
  backlogBytes: flags.backlog * 1e9,
  historyBytes: flags.history * 1e9,
  kafkaWarmUpMs: flags.kafkaWarmUp * 1000,
};

killStartedAtExit();
Object.assign(process.env, STORE_ENV);
rmSync(DIRECTORY, { recursive: true, force: true });
say(`${describeMachine()}; load average ${loadavg()[0]!.toFixed(1)}`);
const held = flags.pin ? await holdMemory(DIRECTORY) : null;
say(held?.says ?? "free memory is not pinned");
try {
  for (const name of command.args.length > 0 ? command.args : Object.keys(PARTS)) await PARTS[name]!(sizes);
} finally {
  held?.release();
  rmSync(DIRECTORY, { recursive: true, force: true });
}
