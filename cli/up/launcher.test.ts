import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { isAlive } from "../local/process-table.ts";
import { killIfUsing, Site } from "./testing/site.ts";

let site: Site;
let launched: ChildProcess | null = null;

beforeEach(() => {
  site = new Site();
});

afterEach(async () => {
  if (existsSync(path.join(site.folder, "cluster.json"))) {
    const { pid } = site.clusterFile().supervisor;
    if (killIfUsing(site.folder, pid)) await until(() => !isAlive(pid));
  }
  launched?.kill("SIGKILL");
  await site.dispose();
});

/** `up` as people type it, over whatever starts it. */
async function ready(command: string, ...before: string[]): Promise<ChildProcess> {
  const args = ["up", "--data", site.folder, "--port", "0", "--brokers", "1"];
  // A shell sets `_` to the command that it runs. If the tests themselves run under nohup, `up` must not inherit that.
  const env = { _: command, TIDEMARK_PROGRAMS: path.resolve("cli/up/testing") };
  const up = new Run(args, { command: { file: command, args: before }, env });
  launched = up.process;
  await up.ready();
  return launched;
}

test("under nohup it goes on when its terminal ends, and stops when it is told to", async () => {
  const run = await ready("nohup", "cli/tidemark");
  run.kill("SIGHUP");
  const before = site.pidOf(0);
  process.kill(before, "SIGKILL");
  await until(() => ![null, before].includes(site.clusterFile().brokers[0]?.pid ?? null));
  run.kill("SIGTERM");
  expect(await once(run, "exit")).toEqual([0, null]);
});

test("otherwise it stops with its terminal", async () => {
  const run = await ready("cli/tidemark");
  run.kill("SIGHUP");
  expect(await once(run, "exit")).toEqual([0, null]);
});

/** Waits until every process in `cluster.json` has exited. */
async function allGone(): Promise<void> {
  const pids = [site.clusterFile().supervisor.pid, ...site.pids()];
  await until(() => !pids.some(isAlive));
}

test("it stops when npx is told to end, which tells only the shell in between", async () => {
  const run = await ready("npx", "tidemark");
  const gone = allGone();
  run.kill("SIGTERM");
  await gone;
  expect(existsSync(path.join(site.folder, "cluster.json"))).toBe(false);
});

test("so it does as a job in the background of a script, which ignores ctrl-C", async () => {
  // The shell ends its job when it is told that its input is at an end.
  const run = await ready("sh", "-c", 'npx tidemark "$@" 0</dev/null & read -r _; kill $!', "sh");
  const gone = allGone();
  run.stdin?.end();
  await gone;
  expect(existsSync(path.join(site.folder, "cluster.json"))).toBe(false);
});
