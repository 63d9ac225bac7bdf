/*
 * node bench/main.ts sizing
 * Measures the figures for sizing, and writes them to the benchmarks page. bench/README.md describes the workloads.
 */
import { mkdirSync } from "node:fs";
import { root } from "../../test/harness/root.ts";
import { idleTlsConnectionsRow } from "../figures/connections.ts";
import { type Context, say, withPairs } from "../figures/context.ts";
import { controlPlaneRows } from "../figures/control-plane.ts";
import { coreFigures } from "../figures/cores.ts";
import { manyPartitionRows } from "../figures/hosting.ts";
import { partitionFigures } from "../figures/partitions.ts";
import { unbatchedRow } from "../figures/throughput.ts";
import { promptDeletion } from "../figures/topics.ts";
import type { Disturbance } from "../measurement/disturbance.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { holdMemory } from "../measurement/memory.ts";
import { FULL_WARM_UP, type WarmUp } from "../measurement/warm-up.ts";
import { BENCHMARKS_PAGE, writeRegions } from "../report/document.ts";
import { runBenchmark } from "../report/program.ts";
import { CACHE, describeRun, originOf } from "../report/run.ts";
import { type Row, tableOf } from "../report/report.ts";
import { requiredJars } from "../../test/harness/systems/jars.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { javaClient } from "../workloads/client.ts";
import { sizingTableOf } from "./section.ts";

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

async function main(): Promise<number> {
  mkdirSync(CACHE, { recursive: true });
  requireDiskSpace(CACHE);
  const client = javaClient(await requiredJars());
  const held = await holdMemory(CACHE);
  say(held.says);
  const [warmUps, disturbances]: [WarmUp[], Disturbance[]] = [[], []];
  const rows = await measure({
    systems: [packagedTidemark],
    client,
    extent: { ...ROUNDS, backlogRecords: 0, oldBacklogMs: 0 },
    onWarmUp: (warmUp) => void warmUps.push(warmUp),
    onDisturbance: (disturbance) => void disturbances.push(disturbance),
  }).finally(held.release);
  console.log(`\n${tableOf(rows)}\n`);
  const run = describeRun(held.pages === 0 ? ["free memory not pinned"] : []);
  const origin = originOf(run, { command: "make bench-sizing" });
  const sizing = `${sizingTableOf(rows, { warmUps, disturbances })}\n\n${origin}`;
  writeRegions(root, { [BENCHMARKS_PAGE]: { sizing } }, ["sizing"]);
  say(`written: ${BENCHMARKS_PAGE}`);
  return 0;
}

await runBenchmark(main);
