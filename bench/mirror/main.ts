/*
 * node bench/main.ts mirror [PART...]
 * Measures mirroring from Apache Kafka. bench/README.md describes the workloads.
 */
import { readFileSync } from "node:fs";
import { runToSuccess } from "#testing/processes.ts";
import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { packagedCommand } from "../../test/harness/systems/packaged.ts";
import { bootstrapOf, makeTopic } from "../../test/harness/systems/system.ts";
import { report } from "../tiering/bench.ts";
import { commandOf, type Parts, positive, runParts } from "../tiering/run-parts.ts";
import { measureSteadyEndToEnd } from "../workloads/load.ts";
import { type Clusters, untilCopied, withClusters, writeToEachPartition } from "./clusters.ts";
import { measureCpu } from "./cpu.ts";

type Sizes = Readonly<Record<"rounds" | "seconds" | "megabytes" | "topics", number>>;

/** Creates topics in the source, and waits until one record in each partition is copied. */
async function mirroredTopics(
  { source, target, mirror }: Clusters,
  { prefix, count, partitions }: { prefix: string; count: number; partitions: number },
): Promise<string[]> {
  const topics = Array.from({ length: count }, (_, index) => `mirrored-${prefix}-${index}`);
  for (const name of topics) await makeTopic(source.brokers[0]!, { name, partitions, replicas: 1 });
  await writeToEachPartition(source, topics);
  for (const topic of topics) await untilCopied(target, { topic, records: partitions, copier: mirror });
  return topics;
}

async function measureLag(clusters: Clusters, { rounds, seconds }: Sizes): Promise<void> {
  const [topic = ""] = await mirroredTopics(clusters, { prefix: "lag", count: 1, partitions: 6 });
  const load = { topic, rate: 10_000, recordBytes: 1000, warmUpSeconds: seconds, seconds, mirror: clusters.target };
  const p99s: number[] = [];
  while (p99s.length < rounds) p99s.push((await measureSteadyEndToEnd(clusters.jars, clusters.source, load)).p99);
  report("lag at 10 MB/s, p99 (aim: at most 200)", p99s, "ms");
}

async function measurePromotion(clusters: Clusters, sizes: Sizes): Promise<void> {
  const { source, target } = clusters;
  const tidemark = { file: process.execPath, args: [await packagedCommand()] };
  const count = Math.ceil(sizes.topics / 10);
  const pauses: number[] = [];
  while (pauses.length < sizes.rounds) {
    const topics = await mirroredTopics(clusters, { prefix: `${pauses.length}`, count, partitions: 100 });
    await writeToEachPartition(source, topics);
    const stoppedMs = nowMs();
    await runToSuccess(tidemark, ["mirror", "promote", "--yes", ...topics, "--bootstrap", bootstrapOf(target)]);
    await writeToEachPartition(target, topics);
    pauses.push((nowMs() - stoppedMs) / 1000);
  }
  report(`producers' pause in a promotion of ${count * 100} partitions (aim: at most 10 with 1000)`, pauses, "s");
}

async function measureMemory(clusters: Clusters, { topics: count, seconds }: Sizes): Promise<void> {
  const topics = await mirroredTopics(clusters, { prefix: "memory", count, partitions: 100 });
  for (const untilMs = nowMs() + 6 * seconds * 1000; nowMs() < untilMs; await sleep(1000)) {
    await writeToEachPartition(clusters.source, topics);
  }
  const peakKibibytes = Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${clusters.mirror}/status`, "utf8"))![1]);
  report(`peak memory with ${count * 100} partitions (aim: at most 300 with 10000)`, [peakKibibytes * 0.001024], "MB");
}

const PARTS: Parts<Sizes> = {
  cpu: (sizes) => withClusters((clusters) => measureCpu(clusters, sizes)),
  lag: (sizes) => withClusters((clusters) => measureLag(clusters, sizes)),
  promotion: (sizes) => withClusters((clusters) => measurePromotion(clusters, sizes)),
  memory: (sizes) => withClusters((clusters) => measureMemory(clusters, sizes), true),
};

const command = commandOf("make bench-mirror", PARTS)
  .option("--megabytes <count>", "copy this much in each round of cpu", positive, 500)
  .option("--topics <count>", "mirror this many topics of 100 partitions, and promote a tenth as many", positive, 100)
  .parse();
const { rounds, seconds, megabytes, topics } = command.opts<Sizes>();
await runParts(command, PARTS, { rounds, seconds: Math.ceil(seconds), megabytes, topics: Math.ceil(topics) });
