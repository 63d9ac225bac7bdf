/* Runs the TrialPlan in its argument, and prints the results as JSON. main.ts starts it in the link's namespace. */
import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until, WaitError } from "#testing/until.ts";
import { isAlive } from "../harness/systems/system.ts";
import { brokersOf, type Cluster, startCluster } from "../harness/client-trials/cluster.ts";
import { Driver } from "../harness/client-trials/driver.ts";
import {
  figuresOf,
  hasProgressSince,
  lostCount,
  type Result,
  type Window,
} from "../harness/client-trials/evaluation.ts";
import { slowDown } from "../harness/client-trials/link.ts";
import type { TrialPlan } from "../harness/client-trials/plan.ts";
import { prepareBacklogTasks, prepareLiveTasks, readBackTask, type Task } from "../harness/client-trials/tasks.ts";

const SIGNALS = { kill: "SIGKILL", freeze: "SIGSTOP", stop: "SIGTERM" } as const;
/** The backlog consumers connect and fill the link before the fault. */
const LEAD_MS = 5000;
/** Earlier progress does not prove a recovery: it can come from buffers, or from a broker that is shutting down. */
const SETTLE_MS = 30_000;

/** Whether the condition held within two minutes. */
async function eventually(condition: () => boolean): Promise<boolean> {
  try {
    return await until("the clients", condition, { limitMs: 120_000, stepMs: 500 });
  } catch (error) {
    if (error instanceof WaitError) return false;
    throw error;
  }
}

const stalledTasks = (drivers: readonly Driver[], sinceMs: number): string[] =>
  drivers.flatMap((driver) =>
    driver.tasks
      .filter((task) => !hasProgressSince(driver.eventsOf(task), sinceMs))
      .map(({ name }) => `${driver.client} ${name}`),
  );

async function countLost(cluster: Cluster, driver: Driver, writer: Task): Promise<number> {
  const reader = readBackTask(cluster, writer);
  if (reader === null) return 0;
  const written = driver.eventsOf(writer);
  const lost = (): number => lostCount({ written, read: driver.eventsOf(reader) });
  driver.start([reader]);
  await eventually(() => lost() === 0);
  return lost();
}

async function runTrial(plan: TrialPlan, drivers: readonly Driver[]): Promise<Result[]> {
  const { system, fault } = plan;
  const cluster = await startCluster(plan);
  const backlogTasks = await prepareBacklogTasks(cluster, fault);
  slowDown(brokersOf(cluster).map(({ port }) => port));
  for (const driver of drivers) driver.start(await prepareLiveTasks(cluster, driver.client));
  const hasStarted = await eventually(() => stalledTasks(drivers, 0).length === 0);
  assert.ok(hasStarted, `no progress before the fault: ${stalledTasks(drivers, 0).join(", ")}`);
  for (const driver of drivers) driver.start(backlogTasks);
  await sleep(LEAD_MS);

  const startMs = Date.now();
  const settledMs = startMs + SETTLE_MS;
  if (fault !== "none") process.kill(cluster.victim.pid, SIGNALS[fault]);
  await sleep(SETTLE_MS);
  await eventually(() => stalledTasks(drivers, settledMs).length === 0);
  const window: Window = { startMs, settledMs, endMs: Date.now() };
  writeFileSync(path.join(plan.logDirectory, "trial.json"), JSON.stringify({ ...window, ...cluster }));
  for (const { id, pid } of fault === "none" ? brokersOf(cluster) : cluster.survivors) {
    assert.ok(isAlive(pid), `broker ${id} crashed`);
  }

  const results = drivers.flatMap((driver) =>
    [...Map.groupBy(driver.tasks, (task) => task.workload)].map(async ([workload, tasks]): Promise<Result> => {
      const histories = tasks.map((task) => driver.eventsOf(task));
      let lost = 0;
      for (const task of tasks) lost += await countLost(cluster, driver, task);
      return { system, fault, client: driver.client, workload, ...figuresOf(histories, window), lost };
    }),
  );
  return await Promise.all(results);
}

function saveLogs({ dataDirectory, logDirectory }: TrialPlan, drivers: readonly Driver[]): void {
  for (const { client, events, program } of drivers) {
    writeFileSync(path.join(logDirectory, `${client}.jsonl`), events.map((one) => `${JSON.stringify(one)}\n`).join(""));
    writeFileSync(path.join(logDirectory, `${client}.log`), program.err);
  }
  for (const log of globSync(["data/logs/*", "*/log"], { cwd: dataDirectory })) {
    cpSync(path.join(dataDirectory, log), path.join(logDirectory, log));
  }
}

async function main(): Promise<void> {
  assert.equal(process.pid, 1, "a trial must run in its own namespaces: start main.ts instead");
  // The input closes if the parent is killed.
  process.stdin.resume().once("end", () => process.exit(1));
  const plan = JSON.parse(process.argv[2] ?? "") as TrialPlan;
  mkdirSync(plan.logDirectory, { recursive: true });
  const drivers = plan.drivers.map(({ client, command }) => new Driver(client, command));
  const results = await runTrial(plan, drivers).finally(() => saveLogs(plan, drivers));
  process.stdout.write(JSON.stringify(results), () => process.exit(0));
}

await main().catch((error: unknown) => process.stderr.write(`${String(error)}\n`, () => process.exit(1)));
