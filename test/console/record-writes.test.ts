/* Dead letters in the console, and the dialogs that write records. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from "@jest/globals";
import type { Locator, Page } from "playwright-core";
import { until } from "#testing/until.ts";
import { alterConfigs } from "../../client/admin/config-requests.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { rejectRecords } from "../harness/clients/reject-records.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;

const panel = (page: Page): Locator => page.locator(".side-panel");
const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });
const create = (topic: string): Promise<unknown> => site.command(["topics", "create", topic, "--partitions", "1"]);

beforeAll(async () => {
  const single = { partitions: 1, replicationFactor: 1 };
  const config = { "errors.deadletterqueue.group.enable": "true", "max.message.bytes": "1000" };
  const topics = { "dlq.mailers": { ...single, config }, "dlq.old": single, pair: single, drafts: single };
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 1, topics }), TestBrowser.launch()]);
  running = await site.console();
});
afterEach(() => browser.closePages());
afterAll(async () => {
  await browser.close();
  await site.dispose();
});

describe("a dead letter", () => {
  test("says why its contents are missing, and that its source is gone once the topic is re-created", async () => {
    await create("mails");
    await site.write("mails", [{ value: `original ${"x".repeat(1000)}` }]);
    await alterConfigs(site.admin, { kind: "group", name: "mailers" }, [
      ["errors.deadletterqueue.topic.name", "dlq.mailers"],
      ["errors.deadletterqueue.copy.record.enable", "true"],
      ["share.auto.offset.reset", "earliest"],
    ]);
    await rejectRecords(site.access, { group: "mailers", topic: "mails", count: 1 });
    await until(async () => (await site.told("consume", "dlq.mailers")).err.includes("the record was too large"));
    const page = await browser.open(running, { path: "topics/dlq.mailers?record=0:0" });
    const link = panel(page).getByRole("link", { name: "mails-0, offset 0" });
    await expectText(panel(page), "lacks the record's contents, because the record was too large");
    await link.click();
    await expectText(panel(page), "original");
    expect(await panel(page).locator(".notice").count()).toBe(0);

    await page.goBack();
    await site.command(["topics", "delete", "mails", "--yes"]);
    await create("mails");
    await site.write("mails", [{ value: "unrelated" }]);
    await link.click();
    await expectText(panel(page), "The source is gone");
    expect(await panel(page).getByText("unrelated").count()).toBe(0);
    expect(await button(page, "Resend").isDisabled()).toBe(true);
    await inspect(page, "records-source-gone");
    await button(page, "Open this offset of the current topic").click();
    await expectText(panel(page), "unrelated");
  });

  test("without a topic id leads to a warning, and not to a record that is newer than itself", async () => {
    const nowMs = Date.now();
    await site.write("faxes", [
      { value: "older fax", timestampMs: nowMs - 2000 },
      { value: "newer fax", timestampMs: nowMs },
    ]);
    const letters = ["0", "1"].map((offset) => ({
      value: null,
      timestampMs: nowMs - 1000,
      headers: { "__dlq.errors.topic": "faxes", "__dlq.errors.partition": "0", "__dlq.errors.offset": offset },
    }));
    await site.write("dlq.old", letters);
    const page = await browser.open(running, { path: "topics/dlq.old?record=0:0" });
    await panel(page).getByRole("link", { name: "faxes-0, offset 0" }).click();
    await expectText(panel(page), "older fax");
    await expectText(panel(page), "The dead letter has no topic id");
    await page.goto(`${running.url}topics/dlq.old?record=0:1`);
    await panel(page).getByRole("link", { name: "faxes-0, offset 1" }).click();
    await expectText(panel(page), "The source is probably gone");
    expect(await panel(page).getByText("newer fax").count()).toBe(0);
  });
});

test("Resend keeps its record after Back, and Enter in its fields sends nothing", async () => {
  await site.write("pair", [{ value: "first" }, { value: "second" }]);
  const page = await browser.open(running, { path: "topics/pair?record=0:0" });
  const dialog = page.getByRole("dialog");
  await page.locator('[data-record="0:1"] a').click();
  await expectText(panel(page), "second");
  await button(page, "Resend").click();
  await dialog.getByLabel("Topic").press("Enter");
  await page.goBack();
  await expectText(panel(page), "first");
  await button(dialog, "Resend").click();
  await expectText(page, "Wrote offset 2 of partition 0 in pair");
  expect((await site.told("consume", "pair")).out).toBe("first\nsecond\nsecond\n");
});

test("a draft survives Enter and Escape, and an emptied key or value keeps its encoding", async () => {
  const page = await browser.open(running, { path: "topics/drafts" });
  const dialog = page.getByRole("dialog");
  const field = (name: string): Locator => dialog.getByLabel(name, { exact: true });
  const encoding = (part: string, name: string): Locator =>
    field(`Encoding of the ${part}`).getByRole("radio", { name });
  const reopen = async (): Promise<void> => {
    await dialog.waitFor({ state: "detached" });
    await button(page, "Produce").click();
  };
  await reopen();
  await field("Value").fill("discarded");
  await page.keyboard.press("Escape");
  await reopen();
  await button(dialog, "Discard draft").click();
  expect(await field("Value").inputValue()).toBe("");

  await encoding("key", "Hex").check();
  for (const text of ["00", "", "6b"]) await field("Key").fill(text);
  await encoding("value", "Hex").check();
  await encoding("value", "Null").check();
  await field("Value").fill("76");
  await button(dialog, "Add header").click();
  await field("Header 1 name").fill("by");
  for (const one of [field("Header 1 name"), field("Partition"), encoding("key", "Hex")]) await one.press("Enter");
  await field("Header 1 value").fill("ann");
  await page.keyboard.press("Escape");
  await reopen();
  await button(dialog, "Produce").press("Enter");
  await expectText(page, "Wrote offset 0 of partition 0 in drafts");
  expect((await site.told("consume", "drafts", "--format", "%k %v %h;")).out).toBe("k v by=ann;");
  await reopen();
  expect(await field("Value").inputValue()).toBe("");
});
