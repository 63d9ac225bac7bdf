/*
 * node bench/main.ts schemas [PART...]
 * Measures the schema registry. bench/README.md describes the workloads.
 */
import { commandOf, type Parts, positive, runParts } from "../tiering/run-parts.ts";
import { measureFailover } from "./failover.ts";
import { measureLookups } from "./lookups.ts";
import type { Sizes } from "./registry.ts";

const PARTS: Parts<Sizes> = {
  lookups: measureLookups,
  failover: measureFailover,
};

const command = commandOf("make bench-schemas", PARTS)
  .option("--schemas <count>", "load this many schemas after a failover, and look up a tenth as many", positive, 10_000)
  .parse();
const { rounds, seconds, schemas } = command.opts<Record<"rounds" | "seconds" | "schemas", number>>();
await runParts(command, PARTS, {
  rounds: Math.ceil(rounds),
  windowMs: seconds * 1000,
  schemas: Math.ceil(schemas),
});
