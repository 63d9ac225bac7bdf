import { writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { javaClient, nodeClient } from "../workloads/client.ts";
import { BENCHMARKS_PAGE, detailsOf, publishDetails } from "../report/document.ts";
import { allFigures, figureNames, type Measured } from "./all.ts";
import { type Context, type Extent, messagesOf, say } from "./context.ts";
import { kafkaJars, root } from "../systems/jars.ts";
import { kafkaSystem } from "../systems/kafka-system.ts";
import { describeMachine, nowMs } from "../measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { plotsOf } from "../report/plots.ts";
import { tableOf } from "../report/report.ts";
import { killStartedAtExit } from "../systems/system.ts";
import { packagedTidemark } from "../systems/tidemark-system.ts";
import { FULL_WARM_UP, type WarmUp } from "../measurement/warm-up.ts";

const help = `Usage: node bench/main.ts details [--quick] [--figures LIST] [--system NAME] [--out FILE] [--renew]
  --quick          do two short runs, which test the benchmark but give no reliable figures
  --runs N         measure each figure N times (default: 5)
  --seconds N      run each load or latency measurement for N seconds (default: 60)
  --figures LIST   measure only these figures (default: all):
                   ${figureNames.join(",")}
  --system NAME    measure only tidemark or only kafka
  --out FILE       write the figures to FILE, and their charts to the same directory
                   (default: the details in docs/reference/benchmarks.md, but only for a full benchmark without --quick)
  --renew          replace the rows of --figures in docs/reference/benchmarks.md; keep its other rows
An interrupted run leaves its results in .cache/bench/benchmarks.md.`;

const cache = path.join(root, ".cache", "bench");
const draft = path.join(cache, "benchmarks.md");

const full: Extent = {
  runs: 5,
  windowMs: 60_000,
  coldWindowMs: 60_000,
  warmUp: FULL_WARM_UP,
  clientWarmUpMs: 10_000,
  backlogRecords: 3_000_000,
  oldBacklogMs: 600_000,
};
const quick: Extent = {
  runs: 2,
  windowMs: 10_000,
  coldWindowMs: 20_000,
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

/** This run as `make` takes it. */
function typed(): string {
  const args = process.argv.slice(2);
  return args.length === 0 ? "make bench" : `make bench ARGS="${args.join(" ")}"`;
}

function writePlots(directory: string, { rows }: Measured): void {
  for (const { file, svg } of plotsOf(rows)) writeFileSync(path.join(directory, file), svg);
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
      renew: { type: "boolean", default: false },
      // Options of 0.1.0.
      "warm-ups": { type: "string" },
      "warm-up-seconds": { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const wanted = new Set(values.figures.split(","));
  const isKnown = values.system === undefined || ["tidemark", "kafka"].includes(values.system);
  const extent = extentOf(values);
  if (values.help || extent === undefined || !isKnown || [...wanted].some((name) => !figureNames.includes(name))) {
    console.log(help);
    return values.help ? 0 : 1;
  }
  if (values.quick && values.renew) throw new Error("--renew cannot publish the figures of --quick");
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
  say(`${describeMachine()}; client: ${context.client.name}`);
  const startMs = nowMs();
  const held = await holdMemory(cache);
  say(held.says);
  const detailsFor = ({ rows, failed, left }: Measured): string => {
    const minutes = Math.round((nowMs() - startMs) / 60_000);
    return detailsOf(context, { command: typed(), minutes, rows, warmUps, missing: [...failed, ...left], held });
  };
  const write = (file: string, soFar: Measured): void => {
    writeFileSync(file, `${detailsFor(soFar)}\n`);
    writePlots(path.dirname(file), soFar);
  };
  const measured = await allFigures(context, wanted, (soFar) => write(draft, soFar)).finally(held.release);
  const { rows, failed } = measured;
  console.log(`\n${tableOf(rows)}\n`);
  const isWhole = !values.quick && wanted.size === figureNames.length && context.systems.length === 2;
  if (values.out !== undefined) write(values.out, measured);
  if (values.renew ? failed.length === 0 : isWhole && values.out === undefined) {
    publishDetails(detailsFor(measured), values.renew ? "renew" : "all");
    writePlots(path.dirname(BENCHMARKS_PAGE), measured);
  }
  if (failed.length > 0) console.error(`bench: failed to measure ${failed.join(", ")}`);
  return failed.length === 0 ? 0 : 1;
}

killStartedAtExit();
try {
  process.exitCode = await main();
} catch (error) {
  for (const message of messagesOf(error)) console.error(`bench: ${message}`);
  process.exitCode = 1;
}
