/*
 * node bench/main.ts tiering [PART...]
 * Measures tiered storage. bench/README.md describes the method.
 */
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { javaClient } from "../workloads/client.ts";
import type { Sizes } from "./bench.ts";
import { measureColdReads } from "./cold-reads.ts";
import { measureMemory } from "./memory.ts";
import { measureProduce } from "./produce.ts";
import { measureReplacedBroker } from "./replaced-broker.ts";
import { commandOf, type Parts, positive, runParts } from "./run-parts.ts";

const PARTS: Parts<Sizes> = {
  produce: async (sizes) => measureProduce(sizes, javaClient(await requiredJars())),
  cold: measureColdReads,
  replace: measureReplacedBroker,
  memory: measureMemory,
};

const command = commandOf("make bench-tiering", PARTS)
  .option("--backlog <GB>", "read a cold partition of this size", positive, 1)
  .option("--history <GB>", "replace a broker with this history; needs four times as much disk space", positive, 10)
  .parse();
const flags = command.opts<Record<"rounds" | "seconds" | "backlog" | "history", number>>();
await runParts(command, PARTS, {
  rounds: Math.ceil(flags.rounds),
  windowMs: flags.seconds * 1000,
  backlogBytes: flags.backlog * 1e9,
  historyBytes: flags.history * 1e9,
});
