/* Runs the Trial in its argument, and prints its Observations as JSON. main.ts starts it in private namespaces. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "#testing/until.ts";
import { Islands } from "../../harness/systems/islands.ts";
import { Driver } from "../../harness/client-trials/driver.ts";
import type { TrialPlan } from "../../harness/client-trials/plan.ts";
import { countLost, progressTimes, startTasks } from "./clients.ts";
import type { Interval, Observations } from "./evaluation.ts";
import { Injector } from "./injector.ts";
import { Probe } from "./probe.ts";
import { SCENARIOS } from "./scenarios.ts";
import { compileSlowDisk } from "./slow-disk.ts";
import { type Cluster, NODES, startKafka, startTidemark } from "./systems.ts";

export interface Trial extends Pick<TrialPlan, "drivers"> {
  readonly name: string;
  readonly durationMs: number;
  readonly directory: string;
  /** Null: the trial runs Tidemark. */
  readonly kafkaJars: string | null;
}

/** The cluster must have been normal for this long before the fault, and again after it. */
const STEADY_MS = 3000;
const POLL_MS = 500;

async function watchStatus(cluster: Cluster, { startMs, endMs }: Interval): Promise<Observations["culprits"]> {
  const culprits: Observations["culprits"][number][] = [];
  for (; Date.now() < endMs; await sleep(POLL_MS)) {
    for (const { id, demotion, isFenced } of (await cluster.standing())?.brokers ?? []) {
      const reason = demotion?.reason ?? (isFenced ? "fenced" : null);
      const isKnown = culprits.some((known) => known.broker === id && known.reason === reason);
      if (reason !== null && !isKnown) culprits.push({ broker: id, reason, atMs: Date.now() - startMs });
    }
  }
  return culprits;
}

async function observe(trial: Trial, drivers: readonly Driver[]): Promise<Observations> {
  const { directory, durationMs, kafkaJars } = trial;
  const scenario = SCENARIOS[trial.name]!;
  const { brokerCount = NODES, config = {} } = scenario;
  compileSlowDisk();
  const layout = { directory, brokerCount, config, islands: Islands.open(brokerCount + 1) };
  const cluster = await (kafkaJars === null ? startTidemark(layout) : startKafka(layout, kafkaJars));
  const injector = new Injector(cluster, layout.islands);
  const probe = new Probe(cluster, { name: "probe", leaders: cluster.brokers.map(({ id }) => id) });
  const unreplicated = { replicas: 1, config: { "min.insync.replicas": "1" } };
  const noise = new Probe(cluster, { name: "noise", leaders: injector.peers, ...unreplicated });
  await Promise.all([probe.start(), noise.start(), ...drivers.map((driver) => startTasks(cluster, driver))]);
  const tasks = drivers.flatMap((driver) => driver.tasks.map((task) => ({ driver, task })));
  const haveStarted = (): boolean => tasks.every(({ driver, task }) => progressTimes(driver, task).length >= 4);
  const isSteady = (): boolean => [probe, noise].every((one) => one.isNormalSince(Date.now() - STEADY_MS));
  await until("normal service before the fault", () => haveStarted() && isSteady(), { stepMs: POLL_MS });

  const startMs = Date.now();
  writeFileSync(path.join(directory, "faults.log"), `${new Date(startMs).toISOString()} ${trial.name}\n`, {
    flag: "a",
  });
  void scenario.inject(injector);
  const culprits = await watchStatus(cluster, { startMs, endMs: startMs + durationMs });
  injector.heal();
  await until("normal service after the fault", isSteady);
  const losses = await Promise.all(tasks.map(({ driver, task }) => countLost(driver, task)));

  const relative = (atMs: number): number => Math.min(atMs, Date.now()) - startMs;
  const writesOf = ({ writes }: Probe): Interval[] =>
    writes.flat().map((write) => ({ startMs: relative(write.startMs), endMs: relative(write.endMs) }));
  return {
    durationMs,
    victims: injector.victims,
    writes: writesOf(probe),
    noise: writesOf(noise),
    layouts: probe.layouts.map((change) => ({ ...change, atMs: relative(change.atMs) })),
    culprits,
    clients: tasks.map(({ driver, task }) => ({
      client: driver.client,
      workload: task.workload,
      name: task.name,
      timesMs: progressTimes(driver, task).map(relative),
    })),
    lost: losses.reduce((sum, count) => sum + count, 0),
  };
}

async function main(): Promise<void> {
  assert.equal(process.pid, 1, "a trial must run in its own namespaces: start main.ts instead");
  // The input closes if the parent is killed.
  process.stdin.resume().once("end", () => process.exit(1));
  const trial = JSON.parse(process.argv[2] ?? "") as Trial;
  const drivers = trial.drivers.map(({ client, command }) => new Driver(client, command));
  process.once("exit", () => {
    for (const { client, events, program } of drivers) {
      const lines = events.map((event) => JSON.stringify(event));
      writeFileSync(path.join(trial.directory, `${client}.log`), [...lines, program.err].join("\n"));
    }
  });
  process.stdout.write(JSON.stringify(await observe(trial, drivers)), () => process.exit(0));
}

process.once("uncaughtException", (error) => process.stderr.write(`${String(error)}\n`, () => process.exit(1)));
await main();
