import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite, linesOf } from "../harness/live-site.ts";

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});

afterEach(() => site.dispose());

function flipBit(file: string, positionIn: (content: Buffer) => number): void {
  const content = readFileSync(path.join(site.folder, file));
  content[positionIn(content)]! ^= 1;
  writeFileSync(path.join(site.folder, file), content);
}

/** Runs a command that a message has printed. */
const runPrinted = (command: string) => site.run(command.split(" ").slice(1)).told();

const verify = (directory: string, ...options: string[]) =>
  site.run(["verify", path.join(site.folder, directory), ...options]).told();

test("a batch damaged on all replicas is named and skipped; a damaged controller recovers in place", async () => {
  const first = await site.started();
  await site.json("topics", "create", "t", "--partitions", "1");
  // One record is one batch.
  const [before, lost, after] = [linesOf(10), ["key:the lost record"], linesOf(10, 10)];
  for (const lines of [before, lost, after]) await site.produce("t", lines);
  expect(await verify(".")).toMatchObject({ code: 1, out: "", err: expect.stringContaining("is in use") });
  expect(await site.stop(first)).toBe(0);
  for (const id of [0, 1, 2]) {
    flipBit(`broker-${id}/t-0/${"0".repeat(20)}.log`, (content) => content.indexOf("the lost record"));
  }
  const [intact, damaged] = await Promise.all([verify("controller"), verify(".", "--output", "json")]);
  expect(intact).toEqual({ code: 0, out: `${path.join(site.folder, "controller")}: intact\n`, err: "" });
  const broker = { role: "broker", findings: [{ path: "t-0", offsets: [{ from: 10, to: 11 }] }] };
  expect({ code: damaged.code, json: JSON.parse(damaged.out) as unknown }).toMatchObject({
    code: 1,
    json: { isIntact: false, directories: [broker, broker, broker, { role: "controller", findings: [] }] },
  });
  const up = await site.started();

  // The first read finds the damage on the leader, and its repair finds the rest.
  const blocked = site.run(["consume", "t", "--data", site.folder]);
  await until(async () => (await site.partition("t"))?.damaged?.length === 3);
  blocked.process.kill("SIGKILL");
  const [rest, { out }, shown, unconfirmed] = await Promise.all([
    site.told("consume", "t", "--offset", "11"),
    site.told("status"),
    site.told("topics", "show", "t"),
    site.told("topics", "skip-damaged", "t", "--partition", "0", "--offsets", "11"),
  ]);
  expect(rest.out.split("\n")).toHaveLength(11);
  expect(out).toMatch(/^t +1 +3 +1 with unreadable records$/m);
  expect(out).toMatch(/^t-0 +2 +10 +no intact copy$/m);
  const command = `tidemark topics skip-damaged t --partition 0 --offsets 10 --data ${site.folder}`;
  expect(out).toContain(command);
  expect(shown.out).toContain(command);
  const metrics = async (): Promise<string> => (await fetch(`${site.clusterFile().brokers[2]!.http}/metrics`)).text();
  expect(await metrics()).toMatch(/^tidemark_damage_found_total 1$/m);
  expect(await metrics()).toMatch(/^tidemark_damaged_offsets_without_intact_copy 1$/m);
  expect(unconfirmed).toMatchObject({ code: 1, err: expect.stringContaining(command) });
  expect(await runPrinted(command)).toEqual({ code: 0, out: "t-0: skipped offsets 10\n", err: "" });
  expect(await metrics()).toMatch(/^tidemark_repair_skipped_ranges_total 1$/m);

  const pid = site.pidOf("controller");
  process.kill(pid, "SIGSTOP");
  flipBit("controller/journal", () => 40);
  process.kill(pid, "SIGKILL");
  await until(async () => (await site.status()).condition === "blocked");
  const [, recover = ""] = /run `(.*)`/.exec((await site.told("status")).out) ?? [];
  expect(await runPrinted(recover)).toMatchObject({ code: 0 });
  await until(() => site.isWhole());
  const [consumed, listed] = await Promise.all([site.consume("t"), site.told("topics", "list")]);
  expect(consumed).toEqual([...before, ...after]);
  expect(listed.out).toMatch(/^t +1 +3 +healthy$/m);
  expect(up.process.exitCode).toBeNull();
});
