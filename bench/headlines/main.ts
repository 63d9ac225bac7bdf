import { mkdirSync, writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { root } from "../../test/harness/root.ts";
import { javaClient } from "../workloads/client.ts";
import { runBenchmark } from "../report/program.ts";
import { CACHE, describeKafka, describeRun, newResultFile, requireResumable, saveResult } from "../report/run.ts";
import { say } from "../figures/context.ts";
import { requiredJars, run } from "../../test/harness/systems/jars.ts";
import { kafkaSystem } from "../../test/harness/systems/kafka-system.ts";
import { librdkafkaBinding } from "../workloads/librdkafka-load.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { AIM_STAGES } from "./aim-stages.ts";
import { publish, readHeadlines } from "./publish.ts";
import { reportOf } from "./render.ts";
import { noMeasurements, type Result } from "./result.ts";
import { FIRST_WARM_UP_MS, HeadlineRun } from "./run.ts";
import type { Stage } from "./stage.ts";
import { SHORT_STAGES, STAGES } from "./stages.ts";

const namesOf = (stages: readonly Stage[]): string[] => stages.map(({ name }) => name);
const HELP = `Usage: node bench/main.ts headlines [--short | --aims | --further] [--smoke] [--stages LIST]
                                    [--minutes N] [--resume FILE]
       node bench/main.ts headlines --publish FILE
Measure the headline figures of Tidemark and Apache Kafka, in about three hours.
  --short          measure only the main figures, with three rounds each, in 25 minutes (alias: --produce)
  --aims           also measure the further figures, in another 80 minutes
  --further        measure only the figures that --aims adds
  --smoke          test the benchmark with very short rounds; its figures are not results
  --stages LIST    run only these stages (default: ${namesOf(STAGES).join()};
                   with --short ${namesOf(SHORT_STAGES).join()};
                   with --aims also ${namesOf(AIM_STAGES).join()})
  --minutes N      omit the stages that do not fit into N minutes
  --resume FILE    run only the stages that the JSON file of an earlier run lacks, on the same machine
  --publish FILE   measure nothing; write the figures of a run's JSON file to docs/ and README.md
Every stage is saved to .cache/bench/headlines-*.json. A complete run without failures is published.
A stage that stays disturbed or does not settle is left for --resume.`;

type Mode = Required<Pick<Result, "isSmokeTest" | "hasAims" | "omitsHeadlines" | "isShort">>;

function stagesOf({ hasAims, omitsHeadlines, isShort }: Mode): readonly Stage[] {
  if (isShort) return SHORT_STAGES;
  if (!omitsHeadlines) return hasAims ? [...STAGES, ...AIM_STAGES] : STAGES;
  // No headline stage has warmed up the clusters.
  const warmUpSeconds = FIRST_WARM_UP_MS / 1000;
  return AIM_STAGES.map((stage, index) => (index === 0 ? { ...stage, seconds: stage.seconds + warmUpSeconds } : stage));
}

function publishToDocs(result: Result): void {
  publish(result, root);
  say("written: README.md, docs/reference/benchmarks.md and its result files; run make format before you commit them");
}

function commandOf({ hasAims, omitsHeadlines, isShort }: Mode): string {
  if (hasAims) return `make bench-aims${omitsHeadlines ? " ARGS=--further" : ""}`;
  return `make bench-headlines${isShort ? " ARGS=--short" : ""}`;
}

async function newResult(mode: Mode, memory: string): Promise<Required<Result>> {
  const java = /version "([^"]+)"/.exec((await run("java", ["-version"])).output)?.[1];
  return {
    ...mode,
    omittedStages: [],
    command: commandOf(mode),
    ...describeRun([`${describeKafka()} on Java ${java}`, `librdkafka of ${librdkafkaBinding()}`]),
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
  const earlier = readHeadlines(file);
  requireResumable({ earlier, current: result }, ["isSmokeTest", "isShort", "memory"]);
  const { hasAims, omitsHeadlines, command } = result;
  return { ...result, ...earlier, hasAims, omitsHeadlines, command, failures: [] };
}

interface Selection {
  readonly names: readonly string[];
  readonly minutes: number;
  readonly resumedFile: string | undefined;
}

async function measure(mode: Mode, { names, minutes, resumedFile }: Selection): Promise<number> {
  const { isSmokeTest } = mode;
  const usual = stagesOf(mode);
  const added = [...STAGES, ...AIM_STAGES].filter(({ name }) => names.includes(name) && !namesOf(usual).includes(name));
  const stages = [...usual, ...added];
  mkdirSync(CACHE, { recursive: true });
  if (!isSmokeTest) requireDiskSpace(CACHE);
  const jars = await requiredJars();
  // Pinning touches nearly all free memory, which a smoke test should leave to other programs.
  const held = isSmokeTest ? undefined : await holdMemory(CACHE);
  const empty = await newResult(mode, held?.says ?? "not pinned");
  const result = resumedFile === undefined ? empty : resumed(empty, resumedFile);
  const file = newResultFile(isSmokeTest ? "headlines-SMOKE-TEST" : "headlines");
  say(`${result.setup}; ${result.memory}; saving to ${file}`);
  const earlierSeconds = result.seconds;
  const lacking = (): Stage[] => stages.filter(({ name }) => !result.stages.includes(name));
  const saveNow = (): void => {
    result.omittedStages = namesOf(lacking());
    result.seconds = earlierSeconds + Math.round(nowMs() / 1000);
    saveResult(file, result);
    writeFileSync(file.replace(/json$/, "md"), reportOf(result));
  };
  // A callback of a failed stage must not end the run. The failure is noted, so the run is not published.
  process.on("uncaughtException", (error) => {
    console.error(error);
    result.failures.push({ stage: "background", error: error.message });
  });
  const systems = [packagedTidemark, kafkaSystem(jars)];
  const headlineRun = new HeadlineRun({ systems, client: javaClient(jars) }, result, saveNow);
  const selected = lacking().filter(({ name }) => names.includes(name));
  await headlineRun.measure(selected, minutes * 60_000).finally(() => held?.release());
  saveNow();
  console.log(`\n${reportOf(result)}`);
  if (result.failures.length > 0) {
    console.error(`bench: failed: ${result.failures.map(({ stage }) => stage).join(", ")}; see ${file}`);
    return 1;
  }
  if (isSmokeTest) return 0;
  if (lacking().length === 0) publishToDocs(result);
  else say(`the run lacks stages; complete it with --resume ${file}, or publish it with --publish ${file}`);
  return 0;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      short: { type: "boolean", default: false },
      produce: { type: "boolean", default: false },
      aims: { type: "boolean", default: false },
      further: { type: "boolean", default: false },
      smoke: { type: "boolean", default: false },
      stages: { type: "string" },
      minutes: { type: "string", default: "Infinity" },
      resume: { type: "string" },
      publish: { type: "string" },
      help: { type: "boolean", default: false },
    },
  });
  const [hasAims, minutes] = [values.aims || values.further, Number(values.minutes)];
  const isShort = values.short || values.produce;
  if (hasAims && isShort) throw new Error("--short cannot be combined with --aims or --further");
  if (!(minutes > 0)) throw new Error("--minutes must be a positive number");
  const mode = { isSmokeTest: values.smoke, hasAims, omitsHeadlines: values.further, isShort };
  const known = namesOf([...STAGES, ...AIM_STAGES]);
  const names = values.stages?.split(",") ?? namesOf(stagesOf(mode));
  if (values.help || !names.every((name) => known.includes(name))) {
    console.log(HELP);
    return values.help ? 0 : 1;
  }
  if (values.publish === undefined) return await measure(mode, { names, minutes, resumedFile: values.resume });
  publishToDocs(readHeadlines(values.publish));
  return 0;
}

await runBenchmark(main);
