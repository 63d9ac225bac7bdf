/*
 * node test/soak/main.ts [--minutes N] [SUBJECT...]
 * Runs real processes under churn, and fails if anything grows with the number of cycles. Without --minutes it runs the
 * short form. The subjects run concurrently. After a failure, their data, logs and samples are kept.
 */
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { inspect, parseArgs } from "node:util";
import { Semaphore } from "#base/semaphore.ts";
import { cleanUpAtExit } from "../harness/exit.ts";
import { startCluster } from "./cluster/subject.ts";
import { describeGrowth, isLeak, type Sample } from "./growth.ts";
import { startOperator } from "./operator/subject.ts";
import { SoakRun } from "./run.ts";
import { Sampler } from "./sampler.ts";
import type { StartSubject, Subject } from "./subject.ts";
import { startTopics } from "./topics/subject.ts";

const SUBJECTS: Readonly<Record<string, StartSubject>> = {
  cluster: startCluster,
  topics: startTopics,
  operator: startOperator,
};
/** The cluster binds its ports seconds after it has chosen them. Another subject could take one in between. */
const startups = new Semaphore(1);

/** Returns whether the subject passed. */
async function soak(name: string, minutes: number | null): Promise<boolean> {
  const print = (line: string): void =>
    void process.stdout.write(`${String(Math.round(process.uptime())).padStart(5)} s ${name}: ${line}\n`);
  // The path of a Unix socket is limited to about 100 bytes, which a directory in the checkout could exceed.
  const directory = mkdtempSync(path.join(tmpdir(), `soak-${name}-`));
  print(`starting in ${directory}`);
  let subject: Subject | undefined;
  let hasPassed = false;
  try {
    subject = await startups.pass(() => SUBJECTS[name]!({ directory, sampler: new Sampler(directory) }));
    const record = (sample: Sample): void =>
      appendFileSync(path.join(directory, "samples.jsonl"), `${JSON.stringify(sample)}\n`);
    const run = new SoakRun(subject, { record, print });
    const growth = await (minutes === null ? run.short() : run.long(minutes * 60_000));
    for (const line of growth.map(describeGrowth).sort().reverse()) print(line);
    hasPassed = !growth.some(isLeak);
  } catch (error) {
    print(inspect(error));
  }
  await subject?.stop();
  if (hasPassed) rmSync(directory, { recursive: true, maxRetries: 5 });
  print(hasPassed ? "passed" : `FAILED; data, logs and samples.jsonl are in ${directory}`);
  return hasPassed;
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({ options: { minutes: { type: "string" } }, allowPositionals: true });
  const minutes = values.minutes === undefined ? null : Number(values.minutes);
  if (minutes !== null && !(minutes > 0 && Number.isFinite(minutes))) {
    throw new Error("MINUTES must be a number above 0");
  }
  const known = Object.keys(SUBJECTS);
  const unknown = positionals.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`unknown subject "${unknown}"; use one of ${known.join(", ")}`);
  const names = positionals.length > 0 ? positionals : known;
  return (await Promise.all(names.map((name) => soak(name, minutes)))).every(Boolean);
}

cleanUpAtExit();
try {
  process.exit((await main()) ? 0 : 1);
} catch (error) {
  process.stderr.write(`soak: ${Error.isError(error) ? error.message : String(error)}\n`);
  process.exit(1);
}
