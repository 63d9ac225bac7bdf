/*
 * node test/chaos/degraded/main.ts [--kafka] [--seconds N] [--attempts N] [SCENARIO...]
 * Degrades one broker or node, and checks that service returns while the fault lasts. See ../README.md.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { parseArgs } from "node:util";
import { requirePrograms } from "#testing/system-packages.ts";
import { cleanUpAtExit } from "../../harness/exit.ts";
import { root } from "../../harness/root.ts";
import { requiredJars } from "../../harness/systems/jars.ts";
import { Program } from "../../harness/program.ts";
import { installDriver, TRIAL_MS_MAX } from "../../harness/client-trials/driver.ts";
import { inNamespace } from "../../harness/client-trials/link.ts";
import { failuresOf, isDisturbed, type Observations, reportOf } from "./evaluation.ts";
import { COMPARED, SCENARIOS } from "./scenarios.ts";
import type { Trial } from "./trial.ts";

/** `ip netns` keeps its names in /run. */
const NAMESPACE_SETUP = ["ip link set lo up", "mount -t tmpfs run /run"];

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const messageOf = (error: unknown): string => (Error.isError(error) ? error.message : String(error));

async function runTrial(trial: Trial): Promise<Observations> {
  rmSync(trial.directory, { recursive: true, force: true });
  mkdirSync(trial.directory, { recursive: true });
  const command = inNamespace([process.execPath, path.join(import.meta.dirname, "trial.ts")], NAMESPACE_SETUP);
  const { out } = await new Program(command, [JSON.stringify(trial)], TRIAL_MS_MAX).success();
  writeFileSync(path.join(trial.directory, "observations.json"), out);
  return JSON.parse(out) as Observations;
}

/** Returns the failures. Kafka is only measured. */
async function runScenario(trial: Omit<Trial, "directory">, attempts: number): Promise<string[]> {
  const scenario = SCENARIOS[trial.name]!;
  const system = trial.kafkaJars === null ? "tidemark" : "kafka";
  for (let attempt = 1; attempt <= attempts; attempt++) {
    const directory = path.join(root, ".cache", "degraded", `${system}-${trial.name}-${attempt}`);
    print(`${trial.name}, in ${path.relative(root, directory)}`);
    const observed = await runTrial({ ...trial, directory });
    for (const line of reportOf(observed)) print(`  ${line}`);
    // Noise never excuses a lost record.
    const isConclusive = observed.lost > 0 || !isDisturbed(scenario, observed);
    if (isConclusive) return system === "kafka" ? [] : failuresOf(scenario, observed);
  }
  return ["healthy brokers were slow too in every attempt; the machine may be too busy"];
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { kafka: { type: "boolean" }, seconds: { type: "string" }, attempts: { type: "string" } },
  });
  const [seconds, attempts] = [Number(values.seconds ?? 60), Number(values.attempts ?? 3)];
  if (!(seconds >= 30 && seconds <= 400)) throw new Error("--seconds must be a number from 30 to 400");
  if (!(Number.isInteger(attempts) && attempts > 0)) throw new Error("--attempts must be a positive integer");
  const names = positionals.length > 0 ? positionals : Object.keys(values.kafka ? COMPARED : SCENARIOS);
  const unknown = names.find((name) => !Object.hasOwn(SCENARIOS, name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not one of ${Object.keys(SCENARIOS).join(", ")}`);
  requirePrograms(["gcc", "ip", "java", "maven", "nft"]);
  const drivers = await Promise.all([installDriver("java"), installDriver("librdkafka")]);
  const kafkaJars = values.kafka ? await requiredJars() : null;
  const failed: string[] = [];
  for (const name of names) {
    const trial = { name, durationMs: seconds * 1000, drivers, kafkaJars };
    const failures = await runScenario(trial, attempts).catch((error: unknown) => [messageOf(error)]);
    for (const failure of failures) print(`  FAILED: ${failure}`);
    if (failures.length > 0) failed.push(name);
  }
  const success = values.kafka ? "measured" : "passed";
  print(`degraded: ${failed.length === 0 ? success : `failed: ${failed.join(", ")}`}`);
  return failed.length === 0;
}

cleanUpAtExit();
try {
  process.exit((await main()) ? 0 : 1);
} catch (error) {
  print(`degraded: ${messageOf(error)}`);
  process.exit(1);
}
