import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let store: string;
let site: ConsoleSite;
let browser: TestBrowser;

async function topics(...args: string[]): Promise<string> {
  return (await site.run(["topics", ...args, "--data", site.folder]).told()).out;
}

const listed = async (): Promise<{ name: string; remoteBytes: number | null }[]> =>
  JSON.parse(await topics("list", "--output", "json"));

beforeAll(async () => {
  store = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
  const tiered = { partitions: 2, config: { "remote.storage.enable": "true", "local.retention.ms": "1" } };
  const config = { "log.retention.check.interval.ms": "100", "remote.log.manager.task.interval.ms": "100" };
  const options = {
    brokers: 2,
    topics: { history: tiered, plain: { partitions: 1 } },
    args: ["--store", store],
    config,
  };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
  const value = "x".repeat(200_000);
  await site.write(
    "history",
    [0, 1].map((partition) => ({ partition, value })),
  );
  await until(async () => (await listed()).some(({ remoteBytes }) => (remoteBytes ?? 0) > 400_000));
});

afterAll(async () => {
  await Promise.all([browser.close(), site.dispose()]);
  rmSync(store, { recursive: true });
});

test("tidemark topics has the local and remote sizes while a listed topic is tiered", async () => {
  expect(await listed()).toContainEqual(expect.objectContaining({ name: "plain", localBytes: 0, remoteBytes: null }));
  expect(await topics("list")).toMatch(
    /LOCAL +REMOTE +STATE\n(.*\n)*history .* 400\.\d kB +healthy\nplain .* 0 B +- +healthy/,
  );
  expect(await topics("show", "history")).toMatch(/END +LOCAL +REMOTE\n(.* 200\.\d kB\n){2}$/);
  expect(await topics("show", "plain")).toMatch(/ END\n/);
});

test("the console has the remote size of a tiered topic and of its partitions", async () => {
  const page = await browser.open(await site.console(), { path: "topics" });
  await expectText(page.getByRole("row", { name: /history/ }), "400 kB");
  await inspect(page, "tiered-topics");
  await page.getByRole("link", { name: "history", exact: true }).click();
  await page.getByRole("link", { name: /^Partitions/ }).click();
  await expectText(page, "Remote size");
  await expectText(page.getByRole("row").last(), "200 kB");
  await inspect(page, "tiered-partitions");
});
