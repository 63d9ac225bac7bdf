import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { root } from "../../test/harness/root.ts";
import { javaClient } from "../workloads/client.ts";
import { describeSetup, today } from "../report/document.ts";
import { messagesOf, say } from "../figures/context.ts";
import { requiredJars, run } from "../../test/harness/systems/jars.ts";
import { kafkaSystem } from "../../test/harness/systems/kafka-system.ts";
import { librdkafkaBinding } from "../workloads/librdkafka-load.ts";
import { requireDiskSpace } from "../measurement/disk-space.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { holdMemory } from "../measurement/memory.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";
import { packagedTidemark } from "../../test/harness/systems/tidemark-system.ts";
import { AIM_STAGES } from "./aim-stages.ts";
import { jsonOf, publish, readResult } from "./publish.ts";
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
Every stage is saved to .cache/bench/headlines-*.json. A complete run without failures is published.`;

const cache = path.join(root, ".cache", "bench");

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

/** Writes `base`.json atomically, and the table beside it. */
function save(result: Result, base: string): void {
  writeFileSync(`${base}.part`, jsonOf(result));
  renameSync(`${base}.part`, `${base}.json`);
  writeFileSync(`${base}.md`, reportOf(result));
}

function commandOf({ hasAims, omitsHeadlines, isShort }: Mode): string {
  if (hasAims) return `make bench-aims${omitsHeadlines ? " ARGS=--further" : ""}`;
  return `make bench-headlines${isShort ? " ARGS=--short" : ""}`;
}

async function newResult(mode: Mode, memory: string): Promise<Required<Result>> {
  const git = await run("git", ["describe", "--always", "--dirty", "--exclude=*"]);
  const java = /version "([^"]+)"/.exec((await run("java", ["-version"])).output)?.[1];
  return {
    ...mode,
    omittedStages: [],
    command: commandOf(mode),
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
  for (const key of ["setup", "commit", "isSmokeTest", "isShort", "memory"] as const) {
    if (earlier[key] === result[key]) continue;
    throw new Error(`cannot resume ${file}: its ${key} is ${earlier[key]}, not ${result[key]}`);
  }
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
  const lacking = (): Stage[] => stages.filter(({ name }) => !result.stages.includes(name));
  const saveNow = (): void => {
    result.omittedStages = namesOf(lacking());
    result.seconds = earlierSeconds + Math.round(nowMs() / 1000);
    save(result, base);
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
    console.error(`bench: failed: ${result.failures.map(({ stage }) => stage).join(", ")}; see ${base}.json`);
    return 1;
  }
  if (isSmokeTest) return 0;
  if (lacking().length === 0) publishToDocs(result);
  else say(`the run lacks stages; complete it with --resume ${base}.json, or publish it with --publish ${base}.json`);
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
