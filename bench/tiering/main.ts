/*
 * node bench/main.ts tiering [PART...]
 * Measures tiered storage. docs/reference/benchmarks.md describes the method.
 */
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import { requiredJars } from "../systems/jars.ts";
import { javaClient } from "../workloads/client.ts";
import type { Sizes } from "./bench.ts";
import { measureBesideKafka } from "./beside-kafka.ts";
import { measureColdReads } from "./cold-reads.ts";
import { measureLatency } from "./latency.ts";
import { measureMemory } from "./memory.ts";
import { measureProduce } from "./produce.ts";
import { measureReplacedBroker } from "./replaced-broker.ts";
import { commandOf, type Parts, positive, runParts } from "./run-parts.ts";

const PARTS: Parts<Sizes> = {
  produce: async (sizes) => measureProduce(sizes, javaClient(await requiredJars())),
  latency: measureLatency,
  cold: measureColdReads,
  replace: measureReplacedBroker,
  memory: measureMemory,
  kafka: async (sizes) => measureBesideKafka(sizes, await requiredJars()),
};

const command = commandOf("make bench-tiering", PARTS)
  .option("--backlog <GB>", "read a cold partition of this size", positive, 1)
  .option("--history <GB>", "replace a broker with this history; needs four times as much disk space", positive, 10)
  .option("--kafka-warm-up <seconds>", "warm up Kafka at least this long", positive, FULL_WARM_UP.kafkaMinimumMs / 1000)
  .parse();
const flags = command.opts<Record<"rounds" | "seconds" | "backlog" | "history" | "kafkaWarmUp", number>>();
await runParts(command, PARTS, {
  rounds: Math.ceil(flags.rounds),
  windowMs: flags.seconds * 1000,
  backlogBytes: flags.backlog * 1e9,
  historyBytes: flags.history * 1e9,
  kafkaWarmUpMs: flags.kafkaWarmUp * 1000,
});
