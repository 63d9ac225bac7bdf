import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import { Kafka, logLevel, type Producer } from "kafkajs";
import type { Locator, Page } from "playwright-core";
import { until } from "#testing/until.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { untilCoordinatorIsReady } from "../harness/live-site.ts";
import { expectText, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

/** The offsets in `payments` and in both partitions of `orders`, and the lag that follows from them. */
const GROUPS = [
  { id: "behind", type: "classic", payments: 1, orders: 5, lag: 12 },
  { id: "done", type: "classic", payments: 3, orders: 10, lag: 0 },
  { id: "shared-behind", type: "share", payments: 2, orders: 10, lag: 1 },
  { id: "shared-finished", type: "share", payments: 3, orders: 10, lag: 0 },
] as const;

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;
let producer: Producer;

/** Three committed records, their marker, a large aborted transaction, and its marker. */
async function writePayments(): Promise<void> {
  const kafka = new Kafka({ brokers: [...site.access.brokers], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
  producer = kafka.producer({ transactionalId: "checkout", transactionTimeout: 600_000, maxInFlightRequests: 1 });
  await producer.connect();
  const write = async (...batches: number[]) => {
    const transaction = await producer.transaction();
    for (const length of batches) {
      await transaction.send({
        topic: "payments",
        messages: Array.from({ length }, () => ({ value: "x".repeat(500) })),
      });
    }
    return transaction;
  };
  await (await write(2, 1)).commit();
  await (await write(300, 1, 300)).abort();
}

beforeAll(async () => {
  const topics = { payments: { partitions: 1 }, orders: { partitions: 2, replicationFactor: 1 } };
  const options = { brokers: 2, topics, args: ["--no-restart"] };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
  running = await site.console();
  const orders = Array.from({ length: 20 }, (_, n) => ({ value: "order", partition: n % 2 }));
  await Promise.all([writePayments(), site.write("orders", orders)]);
  for (const { id, type, payments, orders: offset } of GROUPS) {
    await untilCoordinatorIsReady(site.admin, id);
    const offsets = [0, 1].map((partition) => ({ topic: "orders", partition, offset: BigInt(offset) }));
    offsets.push({ topic: "payments", partition: 0, offset: BigInt(payments) });
    await new GroupAdmin(site.admin).commit(id, type, offsets);
  }
});

afterEach(() => browser.closePages());

afterAll(async () => {
  await producer.disconnect();
  await Promise.all([browser.close(), site.dispose()]);
});

const cellOf = (page: Page, group: string, column: number): Locator =>
  page
    .getByRole("row")
    .filter({ has: page.getByRole("link", { name: group, exact: true }) })
    .getByRole("cell")
    .nth(column);

/** The sum of a group's series of a metric on these brokers; null if it has none. */
async function metricOf(name: string, group: string, brokers: readonly number[]): Promise<number | null> {
  const pages = brokers.map(async (id) => (await fetch(`${site.clusterFile().brokers[id]!.http}/metrics`)).text());
  const series = new RegExp(`^tidemark_${name}\\{.*group="${group}".*\\} (\\d+)$`, "gm");
  const values = [...(await Promise.all(pages)).join("\n").matchAll(series)].map(([, value]) => Number(value));
  return values.length === 0 ? null : values.reduce((a, b) => a + b);
}

test("the list, the topic, the group's page, the command and the metric agree on a transactional topic", async () => {
  const list = await browser.open(running, { path: "groups" });
  for (const { id, lag } of GROUPS) await expectText(cellOf(list, id, 1), new RegExp(`^${lag}$`));
  await list.goto(list.url().replace(/groups$/, "topics/payments/groups"));
  for (const { id, payments } of GROUPS) await expectText(cellOf(list, id, 3), new RegExp(`^${3 - payments}$`));
  for (const { id, lag } of GROUPS) {
    await list.goto(new URL(`/groups/${id}`, list.url()).href);
    await expectText(list, new RegExp(`^${lag} records?$`));
    const { partitions } = await site.json<{ partitions: { lag: string }[] }>("groups", "show", id);
    expect([id, partitions.reduce((sum, one) => sum + Number(one.lag), 0)]).toEqual([id, lag]);
    await until(`${id} has its lag`, async () => (await metricOf("group_lag_records", id, [0, 1])) === lag);
  }
});

test("the preview of a reset does not count the aborted records that the lag omits", async () => {
  const page = await browser.open(running, { path: "groups/done" });
  await page.getByRole("button", { name: "Reset offsets" }).click();
  await page.getByRole("radio", { name: "Latest" }).check();
  await page.getByRole("button", { name: "Preview" }).click();
  await expectText(page, "The group neither repeats nor skips a record.");
});

test("a group that waits for an open transaction has a lag until the transaction is aborted", async () => {
  const list = await browser.open(running, { path: "groups" });
  const transaction = await producer.transaction();
  await transaction.send({ topic: "payments", messages: [{ value: "open" }] });
  await expectText(cellOf(list, "done", 1), /^604$/);
  const { out, err } = await site.told("groups", "show", "done");
  expect(out).toMatch(/^payments +0 +3 +607 +604 +-$/m);
  expect(err).toContain("the lag includes an open transaction in payments-0");
  expect((await site.told("transactions", "list", "--open")).out).toContain("checkout");
  await transaction.abort();
  await expectText(cellOf(list, "done", 1), /^0$/);
});

test("while a partition is offline, a lag is a minimum or unknown, and never 0", async () => {
  const page = await browser.open(running, { path: "groups" });
  await expectText(cellOf(page, "done", 1), /^0$/);
  site.killBroker(1);
  await expectText(cellOf(page, "behind", 1), /^≥ 7$/);
  await cellOf(page, "done", 1).getByRole("img", { name: "not known" }).waitFor();
  await page.getByRole("link", { name: "Overview" }).click();
  await expectText(page.locator(".figure").filter({ hasText: "Greatest lag" }), /^≥ 7$/);
  await page.goto(new URL("/groups/behind", page.url()).href);
  await expectText(page, "At least 7 records");
  await until("the metric is partial", async () => (await metricOf("group_lag_unknown_partitions", "done", [0])) === 1);
  expect(await site.told("groups", "show", "done")).toMatchObject({
    out: expect.stringMatching(/^orders +\d +10 +- +- +-$/m),
    err: expect.stringContaining("the partition has no leader"),
  });
});
