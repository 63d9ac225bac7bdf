/*
 * node bench/main.ts console [--smoke] [PART…]
 * Measures the web console as it is packaged, beside a cluster and Chromium on this machine.
 */
import { rmSync } from "node:fs";
import { say } from "../figures/context.ts";
import { describeMachine } from "../../test/harness/measurement/machine.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";
import { DIRECTORY, FULL, type Size, SMOKE } from "./bench.ts";
import { measureIdle } from "./idle.ts";
import { measureLargeCluster } from "./large-cluster.ts";
import { measureAssets, measureFailover, measureFirstPaint } from "./overview.ts";
import { measureProduceLatency, measureSearch } from "./search.ts";

const PARTS = new Map<string, (size: Size) => Promise<void>>([
  ["assets", measureAssets],
  ["paint", measureFirstPaint],
  ["failover", measureFailover],
  ["large", measureLargeCluster],
  ["search", measureSearch],
  ["produce", measureProduceLatency],
  ["idle", measureIdle],
]);

async function main(args: readonly string[]): Promise<void> {
  const named = args.filter((name) => name !== "--smoke");
  const unknown = named.find((name) => !PARTS.has(name));
  if (unknown !== undefined) {
    console.error(`unknown part ${unknown}; must be --smoke or one of ${[...PARTS.keys()].join(", ")}`);
    process.exitCode = 2;
    return;
  }
  const size = args.includes("--smoke") ? SMOKE : FULL;
  say(`${describeMachine()}; ${size === SMOKE ? "a smoke test, whose figures mean nothing" : "medians and ranges"}`);
  for (const [name, measure] of PARTS) if (named.length === 0 || named.includes(name)) await measure(size);
}

killStartedAtExit();
await main(process.argv.slice(2)).finally(() => rmSync(DIRECTORY, { recursive: true, force: true }));
