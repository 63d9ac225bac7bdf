/*
 * node test/slow-link/main.ts [--systems LIST] [--clients LIST] [--faults LIST]
 * Compares this checkout with the newest release and Apache Kafka, for clients behind a slow link. See README.md.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { releasedCheckout } from "#testing/checkout.ts";
import { isOnPath, requirePrograms } from "#testing/system-packages.ts";
import { cleanUpAtExit } from "../harness/exit.ts";
import { root } from "../harness/root.ts";
import { requiredJars } from "../harness/systems/jars.ts";
import { NEWEST_RELEASE } from "../harness/releases.ts";
import { killStarted, Program } from "../harness/program.ts";
import { DRIVERS, installDriver, TRIAL_MS_MAX } from "../harness/client-trials/driver.ts";
import { failuresIn, regressionsIn, type Result } from "../harness/client-trials/evaluation.ts";
import { inNamespace, requireLink } from "../harness/client-trials/link.ts";
import { type Selection, selectionOf, type SystemName, type TrialPlan } from "../harness/client-trials/plan.ts";
import { tableOf } from "./table.ts";

/** Clients send some requests to a random broker, so one trial with a frozen broker does not prove a regression. */
const ROUNDS_MAX = 4;

const INSTALLATIONS: Record<SystemName, () => string | Promise<string>> = {
  checkout: () => root,
  release: () => releasedCheckout(NEWEST_RELEASE),
  kafka: requiredJars,
};

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const messageOf = (error: unknown): string => (Error.isError(error) ? error.message : String(error));

function requirePrerequisites({ systems, clients }: Selection): void {
  requirePrograms(systems.includes("kafka") || clients.includes("java") ? ["ip", "java", "maven"] : ["ip"]);
  const missing = clients.map((client) => DRIVERS[client].needs).filter((program) => !isOnPath(program));
  if (missing.length > 0) throw new Error(`install ${missing.join(" and ")}, or select other --clients`);
  requireLink();
}

async function runTrial(plan: TrialPlan): Promise<Result[]> {
  const command = inNamespace([process.execPath, path.join(import.meta.dirname, "trial.ts")]);
  const { out } = await new Program(command, [JSON.stringify(plan)], TRIAL_MS_MAX).success();
  return JSON.parse(out) as Result[];
}

/** Returns the reasons why the run fails. */
async function compare({ systems, clients, faults }: Selection): Promise<string[]> {
  const dataDirectory = mkdtempSync(path.join(tmpdir(), "tidemark-slow-link-"));
  process.once("exit", () => {
    killStarted();
    rmSync(dataDirectory, { recursive: true, force: true, maxRetries: 10 });
  });
  const drivers = await Promise.all(clients.map(installDriver));
  const installed = await Promise.all(
    systems.map(async (system) => ({ system, installation: await INSTALLATIONS[system]() })),
  );
  const results: Result[] = [];
  const failedTrials: string[] = [];
  const printTable = (): void => print(results.length === 0 ? "" : `\n${tableOf(results)}\n`);
  // An interrupted run still shows the trials that it has completed.
  process.once("exit", printTable);
  print(`slow-link: the release is ${NEWEST_RELEASE}; logs are written to .cache/slow-link/`);
  for (const fault of faults) {
    for (let round = 1; round <= ROUNDS_MAX; round++) {
      for (const subject of installed.filter(({ system }) => round === 1 || system !== "kafka")) {
        const name = `${fault}-${subject.system}-${round}`;
        const logDirectory = path.join(root, ".cache", "slow-link", name);
        rmSync(logDirectory, { recursive: true, force: true });
        print(`running ${name}`);
        try {
          results.push(...(await runTrial({ ...subject, fault, drivers, dataDirectory, logDirectory })));
        } catch (error) {
          print(messageOf(error));
          failedTrials.push(`${name}: ${messageOf(error)}`);
        }
      }
      const suspected = regressionsIn(results.filter((result) => result.fault === fault));
      if (suspected.length === 0) break;
      for (const line of suspected) print(`suspected regression: ${line}`);
    }
  }
  process.off("exit", printTable);
  printTable();
  return [...failedTrials, ...failuresIn(results)];
}

cleanUpAtExit();
try {
  const selection = selectionOf(process.argv.slice(2));
  requirePrerequisites(selection);
  const failures = await compare(selection);
  for (const failure of failures) print(`FAILED ${failure}`);
  print(`slow-link: ${failures.length === 0 ? "passed" : "failed"}`);
  process.exitCode = failures.length === 0 ? 0 : 1;
} catch (error) {
  print(`slow-link: ${messageOf(error)}`);
  process.exit(1);
}
