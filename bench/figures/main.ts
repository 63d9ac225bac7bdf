import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { javaClient, nodeClient } from "../workloads/client.ts";
import { runBenchmark } from "../report/program.ts";
import { CACHE, describeKafka, describeRun } from "../report/run.ts";
import { PARTS } from "./all.ts";
import { type Context, type Extent, messagesOf, say } from "./context.ts";
import { kafkaJars } from "../../test/harness/systems/jars.ts";
import { kafkaSystem } from "../../test/harness/systems/kafka-system.ts";
import { holdMemory } from "../measurement/memory.ts";
import { type Row, tableOf, warmUpTableOf } from "../report/report.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { FULL_WARM_UP, type WarmUp } from "../measurement/warm-up.ts";

const figureNames = Object.keys(PARTS);
const help = `Usage: node bench/main.ts details [--quick] [--figures LIST] [--system NAME] [--out FILE]
Measure chosen figures of the benchmarks page, and print them. To publish figures, use headlines or sizing.
  --quick          do two short runs, which test the benchmark but give no reliable figures
  --runs N         measure each figure N times (default: 5)
  --seconds N      run each load or latency measurement for N seconds (default: 60)
  --figures LIST   measure only these figures (default: all):
                   ${figureNames.join(",")}
  --system NAME    measure only tidemark or only kafka
  --out FILE       also write the figures to FILE, after each part`;

const full: Extent = {
  runs: 5,
  windowMs: 60_000,
  warmUp: FULL_WARM_UP,
  clientWarmUpMs: 10_000,
  backlogRecords: 1_000_000,
  oldBacklogMs: 600_000,
};
const quick: Extent = {
  runs: 2,
  windowMs: 10_000,
  warmUp: { roundMs: 3000, kafkaMinimumMs: 0, tidemarkMinimumMs: 0 },
  clientWarmUpMs: 5000,
  backlogRecords: 300_000,
  oldBacklogMs: 0,
};

type Asked = { quick: boolean } & Partial<Record<"runs" | "seconds", string>>;

/** What is asked for on the command line, over what is usual; undefined when a number is none. */
function extentOf(asked: Asked): Extent | undefined {
  const usual = asked.quick ? quick : full;
  const windowMs = Number(asked.seconds ?? usual.windowMs / 1000) * 1000;
  const extent = {
    ...usual,
    runs: Number(asked.runs ?? usual.runs),
    windowMs,
    clientWarmUpMs: Math.min(usual.clientWarmUpMs, windowMs),
  };
  return [extent.runs, windowMs].every((n) => Number.isInteger(n) && n >= 1) ? extent : undefined;
}

/** Measures the figures one after the other. Resolves to the names of those that failed. */
async function measure(context: Context, names: readonly string[], onRows: (rows: Row[]) => void): Promise<string[]> {
  const parts = new Map(names.flatMap((name) => PARTS[name]!.map((part) => [part, name] as const)));
  const failed: string[] = [];
  for (const [part, name] of parts) {
    try {
      onRows(await part(context));
    } catch (error) {
      failed.push(name);
      say(`not measured: ${name}: ${messagesOf(error).join(": ")}`);
    }
  }
  return failed;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      quick: { type: "boolean", default: false },
      runs: { type: "string" },
      seconds: { type: "string" },
      figures: { type: "string", default: figureNames.join(",") },
      system: { type: "string" },
      out: { type: "string" },
      // Options of earlier releases.
      renew: { type: "boolean", default: false },
      "warm-ups": { type: "string" },
      "warm-up-seconds": { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const wanted = values.figures.split(",");
  const isKnown = values.system === undefined || ["tidemark", "kafka"].includes(values.system);
  const extent = extentOf(values);
  if (values.help || extent === undefined || !isKnown) {
    console.log(help);
    return values.help ? 0 : 1;
  }
  const unknown = wanted.find((name) => !figureNames.includes(name));
  if (unknown !== undefined) throw new Error(`unknown figure ${JSON.stringify(unknown)}; --help lists them`);
  if (values.renew) say("ignoring --renew: make bench-headlines, bench-aims and bench-sizing publish figures");
  if ((values["warm-ups"] ?? values["warm-up-seconds"]) !== undefined) {
    say("ignoring --warm-ups and --warm-up-seconds: each system is warmed up until it stops gaining");
  }
  const warmUps: WarmUp[] = [];
  const jars = await kafkaJars();
  if (!jars.ok) say(`measuring Tidemark only, because Apache Kafka is unavailable: ${jars.reason}`);
  const systems = jars.ok ? [packagedTidemark, kafkaSystem(jars.folder)] : [packagedTidemark];
  const context: Context = {
    systems: systems.filter(({ name }) => values.system === undefined || name.toLowerCase().endsWith(values.system)),
    client: jars.ok ? javaClient(jars.folder) : nodeClient,
    extent,
    onWarmUp: (warmUp) => void warmUps.push(warmUp),
  };
  const { setup } = describeRun(jars.ok ? [describeKafka()] : []);
  say(`${setup}; client: ${context.client.name}`);
  // Pinning touches nearly all free memory, which a quick run should leave to other programs.
  const held = values.quick ? undefined : await holdMemory(CACHE);
  if (held !== undefined) say(held.says);
  const origin = values.quick ? "This quick run tests the benchmark. Its figures are not results." : setup;
  const rows: Row[] = [];
  const report = (): string => `${origin}\n\n${tableOf(rows)}\n\n${warmUpTableOf(warmUps)}\n`;
  const failed = await measure(context, wanted, (measured) => {
    rows.push(...measured);
    if (values.out !== undefined) writeFileSync(values.out, report());
  }).finally(() => held?.release());
  console.log(`\n${report()}`);
  if (failed.length > 0) console.error(`bench: failed to measure ${failed.join(", ")}`);
  return failed.length === 0 ? 0 : 1;
}

await runBenchmark(main);
