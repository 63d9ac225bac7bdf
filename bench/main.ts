/* The entry point of all benchmarks. README.md describes their methods. */
import path from "node:path";

interface Benchmark {
  /** A module that reads `process.argv`, and runs when it is imported. */
  readonly program: string;
  readonly summary: string;
  /** The arguments, unless the program has its own --help. Empty if it accepts none. */
  readonly usage?: string;
}

const BENCHMARKS: Readonly<Record<string, Benchmark>> = {
  capacity: { program: "bench/capacity/main.ts", summary: "Measure what one core carries, and at what latency" },
  headlines: {
    program: "bench/headlines/main.ts",
    summary: "Measure the headline figures beside Apache Kafka, in three hours",
  },
  details: { program: "bench/figures/main.ts", summary: "Measure chosen figures, without publishing them" },
  sizing: { program: "bench/sizing/main.ts", summary: "Measure the figures for sizing, in 40 minutes", usage: "" },
  against: {
    program: "bench/against/produce-cost.ts",
    summary: "Compare broker CPU time per request with another commit",
  },
  start: {
    program: "bench/against/start-cost.ts",
    summary: "Compare a clean start with 10,000 partitions with another commit",
    usage: "COMMIT",
  },
  partitions: {
    program: "bench/against/many-partitions.ts",
    summary: "Compare idle cost, first writes and the stop of 10,000 partitions with another commit",
    usage: "COMMIT [--topics 10] [--brokers 3] [--runs 4] [--restarts 0] [--burst] [--no-idle]",
  },
  counts: {
    program: "bench/cost/main.ts",
    summary: "Count system calls, copies and allocations, and check their budgets",
  },
  brokers: { program: "bench/cost/cluster-sizes.ts", summary: "Measure the same traffic on 3, 9 and 18 brokers" },
  limits: {
    program: "bench/limits/main.ts",
    summary: "Measure memory and delay under the largest requests",
    usage: "",
  },
  damage: {
    program: "bench/damage/main.ts",
    summary: "Measure the repair of a damaged batch",
    usage: "",
  },
  disk: {
    program: "bench/slow-disk/main.ts",
    summary: "Measure tail latency on a slow disk, and what blocks the event loop",
  },
  synced: {
    program: "bench/synced/main.ts",
    summary: "Measure large batches, single records, failover and recovery of synced topics",
  },
  healing: {
    program: "bench/healing/main.ts",
    summary: "Measure produce latency while a dead broker's replicas are re-created",
    usage: "[--rounds 3] [--megabytes 300] [--unpaced] [--port 0]",
  },
  tenants: {
    program: "bench/tenants/main.ts",
    summary: "Measure a tenant's produce latency while another tenant floods the cluster",
    usage: "[--rounds 3] [--seconds 10] [--quota 5000000]",
  },
  planner: {
    program: "bench/planner/main.ts",
    summary: "Measure the balance and speed of replica plans",
    usage: "[failover] [scaling] [speed]",
  },
  tiering: { program: "bench/tiering/main.ts", summary: "Measure tiered storage" },
  backup: { program: "bench/backup/main.ts", summary: "Measure backup and restore" },
  schemas: { program: "bench/schemas/main.ts", summary: "Measure the schema registry" },
  mirror: { program: "bench/mirror/main.ts", summary: "Measure mirroring from Apache Kafka, beside MirrorMaker 2" },
  console: {
    program: "bench/console/main.ts",
    summary: "Measure the web console",
    usage: "[--smoke] [assets] [paint] [failover] [large] [search] [produce] [idle]",
  },
  container: { program: "test/container/benchmark.ts", summary: "Measure the container's startup and idle memory" },
  kubernetes: {
    program: "test/e2e/kubernetes/benchmark/main.ts",
    summary: "Measure failover on Kubernetes, after a killed broker and after a lost node",
    usage: "[--rounds 5]",
  },
  scrape: { program: "bench/micro/scrape.ts", summary: "Measure a scrape of a broker", usage: "[PARTITIONS] [TOPICS]" },
};

const HELP = `Usage: node bench/main.ts BENCHMARK [ARGUMENT...]

${Object.entries(BENCHMARKS)
  .map(([name, { summary }]) => `  ${name.padEnd(11)}${summary}`)
  .join("\n")}

BENCHMARK --help lists the arguments of a benchmark.`;

const isHelp = (word: string): boolean => word === "--help" || word === "-h";

function reject(reason: string): void {
  console.error(`bench: ${reason}`);
  process.exitCode = 2;
}

async function main([name = "--help", ...args]: readonly string[]): Promise<void> {
  if (isHelp(name)) return console.log(HELP);
  if (!Object.hasOwn(BENCHMARKS, name)) return reject(`unknown benchmark ${JSON.stringify(name)}; --help lists them`);
  const { program, summary, usage } = BENCHMARKS[name]!;
  if (usage !== undefined && args.some(isHelp)) {
    return console.log(`Usage: node bench/main.ts ${`${name} ${usage}`.trim()}\n${summary}.`);
  }
  if (usage === "" && args.length > 0) return reject(`${name} accepts no arguments`);
  // The container benchmark starts itself again with these arguments, inside its namespaces.
  process.argv.splice(1, 2, path.join(import.meta.dirname, "..", program));
  await import(`../${program}`);
}

await main(process.argv.slice(2));
