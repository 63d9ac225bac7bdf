import { globSync, readFileSync } from "node:fs";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import { releasedSource } from "#testing/checkout.ts";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { isAlive } from "../../cli/local/process-table.ts";
import { byKey, LiveSite, linesOf } from "../harness/live-site.ts";
import { UNSUPPORTED_RELEASE } from "../harness/releases.ts";

const site = new LiveSite();
afterEach(() => site.dispose());

/** What `tidemark up` writes before it starts a process. */
const supervisorFiles = (): string[] =>
  globSync(["*.json", "run/*.json", "token"], { cwd: site.folder })
    .sort()
    .map((name) => `${name}: ${readFileSync(path.join(site.folder, name), "utf8")}`);

async function expectDeclined(pids: readonly number[]): Promise<void> {
  const before = supervisorFiles();
  expect(await site.up().told()).toEqual({
    code: 1,
    out: "",
    err:
      `tidemark: processes older than 0.7.0 are running on ${site.folder}, and this version cannot adopt them; ` +
      `stop them with \`kill ${pids.join(" ")}\`, then retry\n`,
  });
  expect([supervisorFiles(), pids.filter(isAlive)]).toEqual([before, pids]);
}

async function stop(pids: readonly number[]): Promise<void> {
  for (const pid of pids) process.kill(pid, "SIGTERM");
  await until("the processes have exited", () => !pids.some(isAlive), { limitMs: 120_000 });
}

test("`tidemark up` declines running processes of 0.5.0, and opens their data once they are stopped", async () => {
  const source = releasedSource(UNSUPPORTED_RELEASE);
  const command = { file: process.execPath, args: [path.join(source, "cli/main.ts")] };
  const old = new Run(["up", "--data", site.folder, "--port", "0"], { command, cwd: source });
  try {
    await old.ready();
  } finally {
    // The controller and the brokers outlive their supervisor.
    old.process.kill("SIGKILL");
    await old.exit();
  }
  const [controller, ...brokers] = site.pids() as [number, ...number[]];
  const lines = linesOf(200);
  await site.produce("orders", lines.slice(0, 100));

  await expectDeclined([...brokers, controller]);
  await site.produce("orders", lines.slice(100));
  await stop([controller]);
  await expectDeclined(brokers);
  await stop(brokers);

  await site.started();
  expect(byKey(await site.consume("orders"))).toEqual(byKey(lines));
}, 400_000);
