import { afterAll, afterEach, beforeAll, expect, jest, test } from "@jest/globals";
import { Kafka, logLevel } from "kafkajs";
import type { Locator, Page } from "playwright-core";
import { until } from "#testing/until.ts";
import { alterConfigs } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { commitOffsets } from "../../client/group-offsets.ts";
import type { GroupType } from "../../console/api/groups.ts";
import { encodeSegment } from "../../console/api/path-segment.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { joinGroup } from "../harness/clients/group-members.ts";
import { ConsoleSite } from "./harness.ts";

const MINUTE_MS = 60_000;

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;
let groups: GroupAdmin;
const cleanups: (() => Promise<unknown>)[] = [];

beforeAll(async () => {
  const topics = { orders: { partitions: 2 }, payments: { partitions: 1 }, secrets: { partitions: 1 } };
  const describing = (type: string, name: string) => ({ resource: { type, name }, operations: ["Describe"] });
  const users = { auditor: { acls: [describing("Topic", "orders"), describing("Group", "audited")] } };
  const config = { "group.initial.rebalance.delay.ms": "0" };
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 1, topics, users, config }), TestBrowser.launch()]);
  running = await site.console();
  groups = new GroupAdmin(site.admin);
  // One batch for each ten records; the record at offset 10 is 50 minutes old.
  for (let batch = 0; batch < 3; batch++) {
    const timestampMs = Date.now() - (60 - 10 * batch) * MINUTE_MS;
    const records = Array.from({ length: 20 }, (_, n) => ({
      value: `order ${10 * batch + (n >> 1)}`,
      partition: n % 2,
      timestampMs,
    }));
    await site.write("orders", records);
  }
});

afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all(cleanups.splice(0).map((cleanup) => cleanup()));
  await browser.closePages();
});

afterAll(() => Promise.all([browser.close(), site.dispose()]));

/** Commits one offset for each partition. */
const commit = (id: string, offsets: readonly number[], { type = "classic" as GroupType, topic = "orders" } = {}) =>
  groups.commit(
    id,
    type,
    offsets.map((offset, partition) => ({ topic, partition, offset: BigInt(offset) })),
  );

const committed = async (id: string, type: GroupType = "classic"): Promise<number[]> =>
  (await groups.committed(id, type)).map(({ offset }) => Number(offset));

async function join(type: GroupType, group: string, topic = "orders"): Promise<() => Promise<void>> {
  const leave = await joinGroup(site.access, { type, group, topic, clientId: `<b>${type}-client</b>` });
  cleanups.push(leave);
  return leave;
}

const openGroup = (id: string): Promise<Page> => browser.open(running, { path: `groups/${encodeSegment(id)}` });
const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });
const rowOf = (page: Page, text: string): Locator => page.getByRole("row").filter({ hasText: text });

async function undo(page: Page): Promise<void> {
  await button(page, "Undo").click();
  await button(page, "Restore offsets").click();
  await expectText(page, "Restored the previous offsets");
}

test("the address of a group creates no topic in a cluster that has never had a group", async () => {
  await expectText(await openGroup("missing"), "This group does not exist");
  expect([...(await site.admin.cluster(null)).topics.keys()]).not.toContain("__consumer_offsets");
});

test("a classic group: its lag, the record that it is stuck at, a stale preview, a reset and its undo", async () => {
  await commit("billing", [10, 30]);
  await commit("shipping", [25, 28]);
  const leave = await join("classic", "billing");
  const page = await browser.open(running, { path: "groups" });
  await expectText(rowOf(page, "billing"), /^5\d min/);
  await expectText(rowOf(page, "shipping"), "No members");
  await expectText(page.getByRole("row").nth(1), "billing");
  await inspect(page, "groups");

  // The console's server runs in this process.
  const now = Date.now.bind(Date);
  jest.spyOn(Date, "now").mockImplementation(() => now() + 20_000);
  await page.getByRole("link", { name: "billing" }).click();
  await expectText(page, /^Partition orders-0 has been stuck at offset 10 since at least \d\d:\d\d:\d\d UTC\.$/);
  jest.restoreAllMocks();
  const record = page.getByRole("link", { name: /^Show the (record|oldest)/ });
  expect(await record.getAttribute("href")).toBe("/topics/orders?record=0:10");
  await expectText(rowOf(page, "orders: 0, 1"), "<b>classic-client</b>");

  await button(page, "Reset offsets").click();
  await expectText(page, "The group has 1 active member. Stop its consumers first");
  await expectText(page, "tidemark groups reset billing --topic=orders --to=earliest");
  await inspect(page, "group-reset");
  await button(page, "Preview").click();
  await expectText(page, "The group repeats about 40 records.");
  expect(await button(page, "Confirm reset").isDisabled()).toBe(true);

  await leave();
  await commit("billing", [12, 30]);
  await button(page, "Confirm reset").click();
  await expectText(page, "the committed offset of orders-0 has changed from 10 to 12");
  expect(await committed("billing")).toEqual([12, 30]);
  await button(page, "Preview again").click();
  await expectText(page, "The group repeats about 42 records.");
  await button(page, "Confirm reset").click();
  await expectText(page, /^The group has no members, and is about 60 records and 1 h.* behind\.$/);
  expect(await committed("billing")).toEqual([0, 0]);
  await inspect(page, "group");
  await undo(page);
  expect(await committed("billing")).toEqual([12, 30]);
});

test("a consumer group: its members, a reset of one partition to a time, and an undo that deletes it", async () => {
  const leave = await join("consumer", "search");
  const page = await openGroup("search");
  await expectText(page, "Consumer group");
  await expectText(page, "The group has no committed offsets");
  await expectText(rowOf(page, "orders: 0, 1"), "<b>consumer-client</b>");
  await button(page, "Reset offsets").click();
  await leave();
  await page.getByRole("radio", { name: "Time" }).check();
  await page.getByLabel("Time (UTC)").fill(new Date(Date.now() - 45 * MINUTE_MS).toISOString().slice(0, 16));
  await page.getByLabel("Partitions of orders").fill("7");
  await button(page, "Preview").click();
  await expectText(page, "Topic orders has partitions 0 to 1, not 7");
  await page.getByLabel("Partitions of orders").fill("1");
  await button(page, "Preview").click();
  await expectText(page, "The group gets its first offset in 1 partition.");
  await button(page, "Confirm reset").click();
  await expectText(page, "You reset the offsets of 1 partition");
  expect(await groups.committed("search", "consumer")).toEqual([
    { topic: "orders", partition: 1, offset: 20n, leaderEpoch: 0 },
  ]);
  await undo(page);
  expect(await committed("search")).toEqual([]);
});

test("a share group: its members, lag and dead-letter topic, skipping a record, and deleting the group", async () => {
  await commit("workers", [5, 30], { type: "share" });
  const leave = await join("share", "workers");
  await alterConfigs(site.admin, { kind: "group", name: "workers" }, [["errors.deadletterqueue.topic.name", "dlq.w"]]);
  const page = await openGroup("workers");
  await expectText(page, "Share group");
  expect(await page.getByRole("link", { name: "dlq.w" }).getAttribute("href")).toBe("/topics/dlq.w");
  await expectText(rowOf(page, "orders: 0, 1"), "<b>share-client</b>");
  await leave();
  await expectText(page, /^The group has no members, and is about 25 records/);
  await button(page, "Skip that record").click();
  await button(page, "Preview").click();
  await expectText(page, "The group skips 1 record.");
  await button(page, "Confirm reset").click();
  await expectText(page, /^The group has no members, and is about 24 records/);
  expect(await committed("workers", "share")).toEqual([6, 30]);

  await button(page, "Delete").click();
  expect(await button(page, "Delete group").isDisabled()).toBe(true);
  await page.getByLabel("Type workers to confirm").fill("workers");
  await button(page, "Delete group").click();
  await expectText(page, "Deleted group workers");
  expect(await groups.describe("workers")).toBeNull();
});

test("an open transaction blocks a group until it is aborted; what it leaves is no lag", async () => {
  const { username, password } = site.credentials("admin");
  const sasl = { mechanism: "scram-sha-512", username, password } as const;
  const kafka = new Kafka({ brokers: [...site.access.brokers], sasl, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: "checkout-1", idempotent: true, maxInFlightRequests: 1 });
  cleanups.push(() => producer.disconnect());
  await Promise.all([producer.connect(), commit("ledger", [0], { topic: "payments" })]);
  const [transaction] = await Promise.all([producer.transaction(), join("consumer", "ledger", "payments")]);
  await transaction.send({ topic: "payments", messages: [{ value: "paid", timestamp: `${Date.now() - MINUTE_MS}` }] });

  const page = await openGroup("ledger");
  await expectText(page, "Partition payments-0 is blocked at offset 0 by the open transaction of checkout-1, started");
  await page.getByRole("link", { name: "Show open transactions" }).click();
  await expectText(rowOf(page, "checkout-1"), "payments-0");
  await expectText(page, /^None found in \d+ topics/);
  await inspect(page, "transactions");
  await button(page, "Abort").click();
  await expectText(page, "tidemark transactions abort checkout-1");
  await button(page, "Abort transaction").click();
  await expectText(page, "Aborted the transaction");
  await expect(transaction.commit()).rejects.toThrow();
  await page.goBack();
  await expectText(page, "The group has consumed every record: only transaction markers");
});

test("any string is a group id, and an offset beyond the log is explained", async () => {
  const ids = ["", "..", "a/b?c#d%", "<img src=x onerror=alert(1)>", "--help"];
  // FindCoordinator rejects the empty id, but the only broker is its coordinator.
  const coordinator = await site.admin.call((kafka) => kafka.anyConnection());
  const offsets = [{ topic: "orders", partition: 0, offset: 99n }];
  for (const groupId of ids) await commitOffsets(coordinator, { groupId, generationId: -1, memberId: "" }, offsets);
  const page = await browser.open(running, { path: "groups" });
  for (const id of ids) {
    await page.getByRole("link", { name: id || '""', exact: true }).click();
    await expectText(page, "The committed offset 99 of orders-0 is out of range: the log ends at 30.");
    expect(await page.getByRole("heading", { level: 1 }).innerText()).toBe(id || '""');
    await page.goBack();
  }
  await page.getByRole("link", { name: '""', exact: true }).click();
  await button(page, "Delete").click();
  await page.getByLabel("Type delete to confirm").fill("delete");
  await button(page, "Delete group").click();
  await until(async () => (await groups.list()).every(({ id }) => id !== ""));
});

test("a user sees only the topics that its ACLs allow, and is shown the ACLs that it lacks", async () => {
  await commit("audited", [10, 30]);
  await join("classic", "audited", "secrets");
  const options = { path: "groups/audited", user: site.credentials("auditor") };
  const page = await browser.open(await site.loginConsole(), options);
  await expectText(page, "Partition orders-0 lags because it is assigned to no member.");
  await expectText(page, /The lag in time is incomplete\. .* allows READ on topic orders/);
  expect(await page.content()).not.toContain("secrets");
  await button(page, "Reset offsets").click({ force: true });
  await expectText(page, "allows READ on group audited");
  await page.goto(page.url().replace("audited", "billing"));
  await expectText(page, "allows DESCRIBE on group billing");
});

test("a group's page counts the partitions without a committed offset, which its lag omits", async () => {
  await commit("partial", [30]);
  await expectText(
    await openGroup("partial"),
    /no committed offset for 1 partition of its topics\. .* about \d+ records/,
  );
});
