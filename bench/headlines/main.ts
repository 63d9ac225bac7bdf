import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { javaClient } from "../workloads/client.ts";
import { BENCHMARKS_PAGE, describeSetup, today } from "../report/document.ts";
import { messagesOf, say } from "../figures/context.ts";
import { requiredJars, root, run } from "../systems/jars.ts";
import { kafkaSystem } from "../systems/kafka-system.ts";
import { librdkafkaBinding } from "../workloads/librdkafka-load.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { nowMs } from "../measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { warmUpTableOf } from "../report/report.ts";
import { killStartedAtExit } from "../systems/system.ts";
import { packagedTidemark } from "../systems/tidemark-system.ts";
import { AIM_STAGES } from "./aim-stages.ts";
import { jsonOf, publish, readResult } from "./publish.ts";
import { aimsOf, comparisonOf, headlineChartOf, headlinesOf } from "./render.ts";
import { noMeasurements, type Result, UNPUBLISHED } from "./result.ts";
import { FIRST_WARM_UP_MS, HeadlineRun } from "./run.ts";
import { type Stage, STAGES } from "./stages.ts";

const namesOf = (stages: readonly Stage[]): string[] => stages.map(({ name }) => name);
const HELP = `Usage: node bench/main.ts headlines [--aims | --further] [--smoke] [--stages LIST] [--resume FILE]
       node bench/main.ts headlines --publish FILE
Measure the headline figures of Tidemark and Apache Kafka, in about two hours.
  --aims           also measure the figures of all performance aims, in another 80 minutes
  --further        measure only the figures that --aims adds
  --smoke          test the benchmark with very short rounds; its figures are not results
  --stages LIST    run only these stages (default: ${namesOf(STAGES).join()};
                   with --aims also ${namesOf(AIM_STAGES).join()})
  --resume FILE    run only the stages that the JSON file of an earlier run lacks, on the same machine
  --publish FILE   measure nothing; write the table and chart of a run's JSON file to docs/
Every stage is saved to .cache/bench/headlines-*.json. A complete run without failures is published.`;

const cache = path.join(root, ".cache", "bench");

type Mode = Required<Pick<Result, "isSmokeTest" | "hasAims" | "omitsHeadlines">>;

function stagesOf({ hasAims, omitsHeadlines }: Mode): readonly Stage[] {
  if (!omitsHeadlines) return hasAims ? [...STAGES, ...AIM_STAGES] : STAGES;
  // No headline stage has warmed up the clusters.
  const warmUpSeconds = FIRST_WARM_UP_MS / 1000;
  return AIM_STAGES.map((stage, index) => (index === 0 ? { ...stage, seconds: stage.seconds + warmUpSeconds } : stage));
}

function reportOf(result: Result, chart: string): string {
  const headlines = result.omitsHeadlines === true ? [] : [headlinesOf(result, chart)];
  const aims = result.hasAims === true ? [aimsOf(result)] : [];
  const unpublished = comparisonOf(
    result,
    UNPUBLISHED.filter((id) => id in result.figures),
  );
  return `${[...headlines, unpublished, ...aims, warmUpTableOf(result.warmUps)].join("\n\n")}\n`;
}

function publishToDocs(result: Result): void {
  publish(result, BENCHMARKS_PAGE);
  say(`written: ${BENCHMARKS_PAGE} and its result files; run make format before you commit them`);
}

/** Writes `base`.json atomically, and the table and chart beside it. */
function save(result: Result, base: string): void {
  writeFileSync(`${base}.part`, jsonOf(result));
  renameSync(`${base}.part`, `${base}.json`);
  writeFileSync(`${base}.md`, reportOf(result, `${path.basename(base)}.svg`));
  writeFileSync(`${base}.svg`, headlineChartOf(result));
}

async function newResult(mode: Mode, memory: string): Promise<Required<Result>> {
  const git = await run("git", ["describe", "--always", "--dirty", "--exclude=*"]);
  const java = /version "([^"]+)"/.exec((await run("java", ["-version"])).output)?.[1];
  return {
    ...mode,
    isFinished: false,
    command: `make bench-${mode.hasAims ? "aims" : "headlines"}${mode.omitsHeadlines ? " ARGS=--further" : ""}`,
    date: today(),
    commit: git.status === 0 ? git.output.trim() : "unknown",
    setup: `${describeSetup()} on Java ${java}, librdkafka of ${librdkafkaBinding()}`,
    memory,
    seconds: 0,
    ...noMeasurements(),
    otherPairs: [],
    stages: [],
    failures: [],
  };
}

/** `result` with the stages that the run of `file` has completed. */
function resumed(result: Required<Result>, file: string): Required<Result> {
  const earlier = readResult(file);
  for (const key of ["setup", "commit", "isSmokeTest", "memory"] as const) {
    if (earlier[key] === result[key]) continue;
    throw new Error(`cannot resume ${file}: its ${key} is ${earlier[key]}, not ${result[key]}`);
  }
  const { hasAims, omitsHeadlines, command } = result;
  return { ...result, ...earlier, hasAims, omitsHeadlines, command, isFinished: false, failures: [] };
}

async function measure(mode: Mode, names: readonly string[], resumedFile: string | undefined): Promise<number> {
  const { isSmokeTest } = mode;
  const stages = stagesOf(mode);
  mkdirSync(cache, { recursive: true });
  if (!isSmokeTest) requireDiskSpace(cache);
  const jars = await requiredJars();
  // Pinning touches nearly all free memory, which a smoke test should leave to other programs.
  const held = isSmokeTest ? undefined : await holdMemory(cache);
  const empty = await newResult(mode, held?.says ?? "not pinned");
  const result = resumedFile === undefined ? empty : resumed(empty, resumedFile);
  const stamp = new Date().toISOString().slice(0, 19).replaceAll(":", "");
  const base = path.join(cache, `headlines-${isSmokeTest ? "SMOKE-TEST-" : ""}${stamp}`);
  say(`${result.setup}; ${result.memory}; saving to ${base}.json`);
  const earlierSeconds = result.seconds;
  const saveNow = (): void => {
    result.seconds = earlierSeconds + Math.round(nowMs() / 1000);
    save(result, base);
  };
  const lacking = (): Stage[] => stages.filter(({ name }) => !result.stages.includes(name));
  // A callback of a failed stage must not end the run. The failure is noted, so the run is not published.
  process.on("uncaughtException", (error) => {
    console.error(error);
    result.failures.push({ stage: "background", error: error.message });
  });
  const systems = [packagedTidemark, kafkaSystem(jars)];
  const headlineRun = new HeadlineRun({ systems, client: javaClient(jars) }, result, saveNow);
  await headlineRun.measure(lacking().filter(({ name }) => names.includes(name))).finally(() => held?.release());
  result.isFinished = lacking().length === 0;
  saveNow();
  console.log(`\n${reportOf(result, `${base}.svg`)}`);
  if (result.failures.length > 0) {
    console.error(`bench: failed: ${result.failures.map(({ stage }) => stage).join(", ")}; see ${base}.json`);
    return 1;
  }
  if (!isSmokeTest && result.isFinished) publishToDocs(result);
  return 0;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      aims: { type: "boolean", default: false },
      further: { type: "boolean", default: false },
      smoke: { type: "boolean", default: false },
      stages: { type: "string" },
      resume: { type: "string" },
      publish: { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const mode = { isSmokeTest: values.smoke, hasAims: values.aims || values.further, omitsHeadlines: values.further };
  const known = namesOf(stagesOf(mode));
  const names = values.stages?.split(",") ?? known;
  if (values.help || !names.every((name) => known.includes(name))) {
    console.log(HELP);
    return values.help ? 0 : 1;
  }
  if (values.publish === undefined) return await measure(mode, names, values.resume);
  publishToDocs(readResult(values.publish));
  return 0;
}

killStartedAtExit();
try {
  process.exitCode = await main();
} catch (error) {
  for (const message of messagesOf(error)) console.error(`bench: ${message}`);
  process.exitCode = 1;
}
// A failed stage may have left timers and sockets behind.
process.exit();
