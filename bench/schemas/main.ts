/*
 * node bench/main.ts schemas [PART...]
 * Measures the schema registry. bench/README.md describes the workloads.
 */
import { baseCheckout } from "../against/base-checkout.ts";
import { commandOf, type Parts, positive, runParts } from "../tiering/run-parts.ts";
import { measureFailover } from "./failover.ts";
import { measureLookups } from "./lookups.ts";
import { measureWhileOff } from "./off.ts";
import type { Sizes } from "./registry.ts";

/** The last commit without a registry. */
const WITHOUT_REGISTRY = "cabb37f3";

const PARTS: Parts<Sizes & { readonly base: string }> = {
  off: (sizes) => measureWhileOff(sizes, baseCheckout(sizes.base, { usage: "--base must be a commit of this clone" })),
  lookups: measureLookups,
  failover: measureFailover,
};

const command = commandOf("make bench-schemas", PARTS)
  .option("--base <commit>", "compare the cost while the registry is off with this commit", WITHOUT_REGISTRY)
  .option("--schemas <count>", "load this many schemas after a failover, and look up a tenth as many", positive, 10_000)
  .parse();
const { rounds, seconds, schemas, base } = command.opts<
  Record<"rounds" | "seconds" | "schemas", number> & { base: string }
>();
await runParts(command, PARTS, {
  rounds: Math.ceil(rounds),
  windowMs: seconds * 1000,
  schemas: Math.ceil(schemas),
  base,
});
