import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import path from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import { Kafka, logLevel, Partitioners, type Transaction } from "kafkajs";
import type { Locator, Page } from "playwright-core";
import { partitionOfKey } from "../../client/producer/partitioner.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

const TIDEMARK = path.resolve("tidemark");
const START_MS = Date.now() - 3_600_000;
const ORDERS = 60;
/** A user's limit of concurrent reads. */
const READS_MAX = 16;

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;

interface Line {
  readonly partition: number;
  readonly key: string;
  readonly value: string;
}

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);
const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });
const row = (page: Page, position: string): Locator => page.locator(`[data-record="${position}"]`);
const exportFile = (): string => path.join(site.folder, "orders.jsonl");
const parsed = (text: string): Line[] =>
  text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as Line]));
const exportedValues = (): string[] =>
  parsed(readFileSync(exportFile(), "utf8"))
    .map(({ value }) => value)
    .sort();

/** Runs a command as the console prints it. */
async function shell(command: string): Promise<string> {
  const script = `tidemark() { "$0" "$@"; }; ${command}`;
  return (await promisify(execFile)("sh", ["-c", script, TIDEMARK], { cwd: site.folder })).stdout;
}

const tidemark = (words: string): Promise<string> => shell(`tidemark ${words} --data .`);

/** Saves the export as `exportFile`, and returns the commands of its dialog. */
async function exportAll(page: Page): Promise<{ imports: string; equivalent: string }> {
  await button(page, "Export").click();
  const dialog = page.getByRole("dialog");
  await expectText(dialog, "Equivalent command");
  const [imports = "", equivalent = ""] = await dialog.locator("pre").allInnerTexts();
  const [download] = await Promise.all([page.waitForEvent("download"), button(dialog, "Export").click()]);
  await download.saveAs(exportFile());
  return { imports, equivalent };
}

beforeAll(async () => {
  const sized = (partitions: number): object => ({ partitions, replicationFactor: 1 });
  const topics = { orders: sized(3), fewer: sized(2), plain: sized(2), ledger: sized(1) };
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 1, topics }), TestBrowser.launch()]);
  running = await site.console({ commandOptions: ["--data", site.folder] });
  await site.write(
    "orders",
    range(ORDERS).map((n) => ({
      key: `k${n % 6}`,
      value: `${n % 2 === 0 ? "even" : "odd"} ${String(n).padStart(2, "0")}`,
      partition: n % 3,
      timestampMs: START_MS + n * 1000,
    })),
  );
});
afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose()]));

test.each([
  ["until", START_MS + 20_000, 11],
  ["since", START_MS + 20_000, 20],
  ["offset", 18, 3],
])("an export and its command have the matches of a search with the start %s", async (start, at, count) => {
  const page = await browser.open(running, { path: `topics/orders?q=even&start=${start}&at=${at}` });
  await expectText(page, `in 3 partitions: ${count} found`);
  const { equivalent } = await exportAll(page);
  const exported = exportedValues();
  expect(exported).toHaveLength(count);
  await shell(equivalent);
  expect(exportedValues()).toEqual(exported);
});

test("an export is imported into a new topic, and by key into one with fewer partitions", async () => {
  const { imports } = await exportAll(await browser.open(running, { path: "topics/orders" }));
  await expect(tidemark("produce plain orders.jsonl --format json --partitioner same")).rejects.toThrow(
    "topic plain has no partition 2; use --partitioner java or librdkafka",
  );
  await shell(imports.replace("TOPIC", "new"));
  await shell(imports.replace("TOPIC", "fewer"));
  await tidemark("produce plain orders.jsonl --format json");
  const byKey = (lines: readonly Line[]): object =>
    Object.groupBy(
      lines.map(({ key, partition, value }) => [key, partition, value] as const),
      ([key]) => key,
    );
  const exported = parsed(readFileSync(exportFile(), "utf8"));
  expect(exported).toHaveLength(ORDERS);
  for (const [topic, count] of Object.entries({ new: 1, fewer: 2, plain: 2 })) {
    const placed = exported.map((line) => ({
      ...line,
      partition: partitionOfKey(Buffer.from(line.key), count, "java")!,
    }));
    expect(byKey(parsed(await tidemark(`consume ${topic} --format json`)))).toEqual(byKey(placed));
  }
});

test("the first value of a repeated header becomes a filter, and a repeated search finds new records", async () => {
  const write = (): Promise<string> =>
    shell(`echo hop | tidemark produce hops --header via=first --header via=last --data .`);
  await write();
  const page = await browser.open(running, { path: "topics/hops?record=0:0" });
  await button(page, "Filter by this header").first().click();
  await expectText(page, "in 1 partition: 1 found");
  await write();
  await button(page.getByRole("search", { name: "Records" }), "Search").click();
  await expectText(page, "in 1 partition: 2 found");
});

test("aborted and pending records are marked, and the live tail updates the marks", async () => {
  const kafka = new Kafka({ brokers: [...site.access.brokers], logLevel: logLevel.NOTHING });
  const options = { createPartitioner: Partitioners.DefaultPartitioner, idempotent: true, maxInFlightRequests: 1 };
  const producers = range(2).map((n) => kafka.producer({ ...options, transactionalId: `ledger-${n}` }));
  const begin = async (producer: number): Promise<Transaction> => {
    const transaction = await producers[producer]!.transaction();
    await transaction.send({ topic: "ledger", messages: [{ value: "entry" }] });
    return transaction;
  };
  await Promise.all(producers.map((producer) => producer.connect()));
  try {
    await (await begin(0)).commit();
    await (await begin(0)).abort();
    const open = await begin(0);
    await (await begin(1)).abort();
    // It can start only after the previous marker has been written.
    const later = await begin(1);
    const page = await browser.open(running, { path: "topics/ledger?uncommitted=1&live=1" });
    const marks = (): Promise<string[][]> =>
      Promise.all([0, 2, 4, 5, 7].map((offset) => row(page, `0:${offset}`).locator(".badge").allInnerTexts()));
    await expectText(page, "5 records");
    expect(await marks()).toEqual([[], ["aborted"], ["pending"], ["aborted"], ["pending"]]);
    await inspect(page, "records-uncommitted");
    await open.abort();
    await later.commit();
    await expectText(row(page, "0:4"), "aborted");
    await row(page, "0:7").locator(".badge").waitFor({ state: "detached" });
    expect(await marks()).toEqual([[], ["aborted"], ["aborted"], ["aborted"], []]);
  } finally {
    await Promise.all(producers.map((producer) => producer.disconnect()));
  }
});

test("a cancelled export saves no file, and no longer counts as a read of the server", async () => {
  // After its first fetch, this console waits for far longer than the test runs.
  const slow = await site.console({ fetchBytesPerSecond: 1 });
  const page = await browser.open(slow, { path: "topics/orders" });
  const [dialog, downloads] = [page.getByRole("dialog"), [] as unknown[]];
  page.on("download", (download) => void downloads.push(download));
  await row(page, "2:19").waitFor();
  for (let count = 0; count <= READS_MAX; count++) {
    await button(page, "Export").click();
    await button(dialog, "Export").click();
    await expectText(dialog, "0 records exported");
    if (count === 0) await inspect(page, "records-export");
    await Promise.all([
      page.waitForEvent("requestfailed", (request) => request.url().endsWith("records.export")),
      count % 2 === 0 ? button(dialog, "Cancel").click() : page.keyboard.press("Escape"),
    ]);
  }
  expect(downloads).toEqual([]);
});

test("an export that breaks off saves no file, and does not count its records as exported", async () => {
  const page = await browser.open(running, { path: "topics/orders" });
  const [dialog, downloads] = [page.getByRole("dialog"), [] as unknown[]];
  page.on("download", (download) => void downloads.push(download));
  await page.route("**/records.export", async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: (await response.text()).replace('{"end":true}\n', "") });
  });
  await button(page, "Export").click();
  await button(dialog, "Export").click();
  await expectText(dialog, "No file was saved");
  expect(await dialog.innerText()).not.toContain("records exported");
  expect(downloads).toEqual([]);
});
