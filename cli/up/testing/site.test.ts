import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { Site } from "./site.ts";

function writePids(site: Site, controller: number | null, brokers: readonly (number | null)[]): void {
  const file = { controller: { pid: controller }, brokers: brokers.map((pid, id) => ({ id, pid })) };
  writeFileSync(path.join(site.folder, "cluster.json"), JSON.stringify(file));
}

test("a signal for a process that is down or does not exist fails the test", async () => {
  const site = new Site();
  writePids(site, null, [null]);
  expect(() => site.signal("controller", "SIGCONT")).toThrow("controller is not running");
  expect(() => site.signal(0, "SIGCONT")).toThrow("broker 0 is not running");
  expect(() => site.signal(-1, "SIGCONT")).toThrow("broker -1 is not running");
  await site.dispose();
});

test("dispose kills the site's processes, but not an unrelated process that has reused a pid", async () => {
  const site = new Site();
  const [own, unrelated] = [spawn("cat", ["-", site.folder]), spawn("cat")];
  const exits = Promise.all([once(own, "exit"), once(unrelated, "exit")]);
  // The command line is empty until the program has been loaded.
  own.stdin.write("\n");
  await once(own.stdout, "data");
  writePids(site, own.pid!, [unrelated.pid!]);
  await site.dispose();
  unrelated.kill("SIGTERM");
  expect((await exits).map(([, signal]) => signal)).toEqual(["SIGKILL", "SIGTERM"]);
});
