/*
 * node bench/main.ts sizing
 * Measures the figures for sizing, and writes them to the benchmarks page. bench/README.md describes the workloads.
 */
import { mkdirSync } from "node:fs";
import path from "node:path";
import { root } from "../../test/harness/root.ts";
import { idleTlsConnectionsRow } from "../figures/connections.ts";
import { type Context, messagesOf, say, withPairs } from "../figures/context.ts";
import { controlPlaneRows } from "../figures/control-plane.ts";
import { coreFigures } from "../figures/cores.ts";
import { manyPartitionRows } from "../figures/hosting.ts";
import { partitionFigures } from "../figures/partitions.ts";
import { unbatchedRow } from "../figures/throughput.ts";
import { promptDeletion } from "../figures/topics.ts";
import { persists } from "../measurement/disturbance.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { holdMemory } from "../measurement/memory.ts";
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import { describeTidemarkSetup, publishDetails, today } from "../report/document.ts";
import { type Row, tableOf } from "../report/report.ts";
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { javaClient } from "../workloads/client.ts";
import { type Mark, sizingSectionOf } from "./section.ts";

const ROUNDS = { runs: 5, windowMs: 10_000, clientWarmUpMs: 10_000, warmUp: FULL_WARM_UP };

async function measure(context: Context): Promise<Row[]> {
  // First, because it fails on a machine that cannot install Kubernetes.
  const controlPlane = await controlPlaneRows(context, ["idle", "large", "clusters", "local"]);
  const produce = await withPairs(context, { config: promptDeletion }, async (pairs) => [
    await unbatchedRow(context, pairs),
    ...(await coreFigures(context, pairs)),
    ...(await partitionFigures(context, pairs)),
  ]);
  return [
    ...controlPlane,
    ...produce,
    ...(await manyPartitionRows(packagedTidemark)),
    await idleTlsConnectionsRow(context),
  ];
}

async function main(): Promise<void> {
  const cache = path.join(root, ".cache", "bench");
  mkdirSync(cache, { recursive: true });
  requireDiskSpace(cache);
  const client = javaClient(await requiredJars());
  const held = await holdMemory(cache);
  say(held.says);
  const marks: Mark[] = [];
  const rows = await measure({
    systems: [packagedTidemark],
    client,
    extent: { ...ROUNDS, backlogRecords: 0, oldBacklogMs: 0 },
    onWarmUp: ({ workload, isSettled }) => {
      if (!isSettled) marks.push({ workload, caveat: "not settled" });
    },
    onDisturbance: (disturbance) => {
      if (persists(disturbance)) marks.push({ workload: disturbance.workload, caveat: "disturbed" });
    },
  }).finally(held.release);
  console.log(`\n${tableOf(rows)}\n`);
  const origin = [
    `Measured by \`make bench-sizing\` on ${today()}: ${describeTidemarkSetup()}.`,
    "The operator's brokers are simulated, and hold no records.",
    ...(held.pages === 0 ? ["Free memory is not pinned."] : []),
  ];
  publishDetails(sizingSectionOf(rows, origin.join(" "), marks));
}

killStartedAtExit();
try {
  await main();
} catch (error) {
  for (const message of messagesOf(error)) console.error(`bench: ${message}`);
  process.exitCode = 1;
}
