import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

const store = mkdtempSync(path.join(tmpdir(), "tidemark-store-"));
let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  const args = ["--store", store, "--backup", "--backup-interval", "100ms", "--backup-window", "2h"];
  [site, browser] = await Promise.all([
    ConsoleSite.start({ brokers: 1, topics: { orders: { partitions: 1 } }, args }),
    TestBrowser.launch(),
  ]);
  await site.json("backup", "restore-topic", "orders", "--as", "copy");
});

afterAll(async () => {
  await Promise.all([browser.close(), site.dispose()]);
  rmSync(store, { recursive: true });
});

test("the overview has the backup's window and age, and says how to resume retention", async () => {
  const page = await browser.open(await site.console(), { path: "" });
  const section = page.getByRole("region", { name: "Backup" });
  await expectText(section, "2 h");
  await expectText(section, "None");
  await expectText(section, "Retention is paused for 1 restored topic");
  await inspect(page, "backup");
});

test("without the built-in registry, the console has no Schemas page", async () => {
  const page = await browser.open(await site.console(), { path: "schemas" });
  await expectText(page, "The console has no page at this address");
  expect(await page.getByRole("link", { name: "Schemas" }).count()).toBe(0);
});
