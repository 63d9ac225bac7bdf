/*
 * Runs `tidemark console --bootstrap` against one Apache Kafka broker, and uses every page in a browser. It needs Java,
 * Maven and Chromium. With CONSOLE_SHOTS=DIR, it writes a screenshot after each step.
 */
import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { Locator, Page } from "playwright-core";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { cleanUpAtExit } from "../harness/exit.ts";
import { javaArguments, kafkaJars } from "../harness/systems/jars.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { alterConfigs, configsOf } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { commitOffsets } from "../../client/group-offsets.ts";
import { directDial } from "../../client/network/dial.ts";
import { KafkaNode } from "../harness/clients/kafka-node.ts";
import { expectText, TestBrowser } from "./browser.ts";
import { joinGroup } from "../harness/clients/group-members.ts";

interface Setting {
  readonly node: KafkaNode;
  readonly access: BrokerAccess;
  readonly admin: AdminClient;
  readonly page: Page;
  /** Loads a page, and waits until it has all its data. */
  readonly go: (below: string) => Promise<void>;
}

const ORDERS = 600;
const HOUR_AGO_MS = Date.now() - 3_600_000;

const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });
const rowOf = (page: Page, text: string): Locator => page.getByRole("row").filter({ hasText: text });
const field = (page: Page, label: string): Locator => page.getByRole("dialog").getByLabel(label, { exact: true });

async function submit(page: Page, label: string): Promise<void> {
  await button(page.getByRole("dialog"), label).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** Kafka applies a change a moment after it has acknowledged it. */
const RETRIES = { limitMs: 30_000, retriesErrors: true };

async function seed(node: KafkaNode, admin: AdminClient): Promise<void> {
  const topics = Object.entries({ orders: 2, payments: 1, refunds: 1 });
  await node.admin.createTopics({ topics: topics.map(([topic, numPartitions]) => ({ topic, numPartitions })) });
  const producer = node.kafka.producer({ idempotent: true });
  await producer.connect();
  const messages = Array.from({ length: ORDERS }, (_, n) => ({
    key: `order-${n}`,
    value: JSON.stringify({ total: n, status: n === 123 ? "declined" : "paid" }),
    partition: n % 2,
    timestamp: String(HOUR_AGO_MS + n),
  }));
  // Batches of 50 records.
  for (let at = 0; at < ORDERS; at += 100)
    await producer.send({ topic: "orders", messages: messages.slice(at, at + 100) });
  await producer.disconnect();
  const offsets = [100n, 300n].map((offset, partition) => ({ topic: "orders", partition, offset }));
  const commit = () => new GroupAdmin(admin).commit("billing", "classic", offsets);
  await until("the offsets are committed", () => commit().then(() => true), RETRIES);
}

async function overview({ page, go }: Setting): Promise<void> {
  await go("");
  await expectText(page, /^All \d+ partitions are in sync/);
}

async function records({ page, go }: Setting): Promise<void> {
  await go("topics");
  await expectText(rowOf(page, "orders"), String(ORDERS));
  await page.getByRole("link", { name: "orders", exact: true }).click();
  await expectText(page, `order-${ORDERS - 1}`);
  await page.locator("[data-filter]").fill("declined");
  await page.keyboard.press("Enter");
  await page.getByText("order-123", { exact: true }).click();
  await expectText(page.locator(".side-panel"), "declined");
  await go(`topics/orders?cel=1&q=${encodeURIComponent("value.total == 77")}`);
  await expectText(page, "order-77");
}

async function liveTail({ page, go, node }: Setting): Promise<void> {
  await go("topics/orders?live=1");
  await expectText(page, `order-${ORDERS - 1}`);
  const producer = node.kafka.producer({ idempotent: true });
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ key: "just-now", value: "{}", partition: 1 }] });
  await producer.disconnect();
  await expectText(page, "just-now");
}

async function topicTabs({ page, go }: Setting): Promise<void> {
  await go("topics/orders/partitions");
  await expectText(page.getByRole("row").nth(1), /^300$/);
  await expectText(page.getByRole("row").nth(1), /^[\d.]+ kB$/);
  await go("topics/orders/groups");
  await expectText(rowOf(page, "billing"), /^20\d$/);
}

async function topicChanges({ page, go, admin }: Setting): Promise<void> {
  await go("topics?create=1");
  await field(page, "Name").fill("audit");
  await submit(page, "Create");
  await button(page, "Add partitions").click();
  await field(page, "Total number of partitions").fill("3");
  await submit(page, "Add");
  await go("topics/audit/settings");
  await button(page, "Edit retention.ms").click();
  await field(page, "Value").fill("2h");
  await submit(page, "Save");
  await expectText(page, 'retention.ms: "7200000"');
  const configs = await configsOf(admin, { kind: "topic", name: "audit" });
  assert.equal(configs.find(({ name }) => name === "retention.ms")?.value, "7200000");
  assert.equal(await admin.partitionCount("audit"), 3);
  await button(page, "Delete").click();
  await field(page, "Type audit to confirm").fill("audit");
  await submit(page, "Delete topic");
  await until("the topic is deleted", async () => !(await admin.cluster(null)).topics.has("audit"));
}

async function offsetReset({ page, go, admin }: Setting): Promise<void> {
  const committed = async () => (await new GroupAdmin(admin).committed("billing", "classic")).map((one) => one.offset);
  await go("groups");
  await expectText(rowOf(page, "billing"), /^(59 min|1 h)/);
  await page.getByRole("link", { name: "billing" }).click();
  await page.getByRole("link", { name: "Show the oldest waiting record" }).click();
  await expectText(page.locator(".side-panel"), "order-200");
  await page.goBack();
  await button(page, "Reset offsets").click();
  await button(page, "Preview").click();
  await expectText(page, "The group repeats about 400 records.");
  await submit(page, "Confirm reset");
  assert.deepEqual(await committed(), [0n, 0n]);
  await button(page, "Undo").click();
  await submit(page, "Restore offsets");
  assert.deepEqual(await committed(), [100n, 300n]);
}

const groupOfType =
  (type: "classic" | "consumer" | "share") =>
  async ({ page, go, access }: Setting): Promise<void> => {
    const group = `${type}-readers`;
    const leave = await joinGroup(access, { type, group, topic: "orders", clientId: "reader-1" });
    await go(`groups/${group}`);
    await expectText(page, new RegExp(`^${type} group$`, "i"));
    await expectText(rowOf(page, "orders: 0, 1"), "reader-1");
    await button(page, "Reset offsets").click();
    await expectText(page, "The group has 1 active member");
    await leave();
    await button(page, "Preview").click();
    await submit(page, "Confirm reset");
    await expectText(page, /^The group has no members, and is about 60\d records/);
    await button(page, "Undo").click();
    await submit(page, "Restore offsets");
    await expectText(page, "The group has no committed offsets");
    await button(page, "Delete").click();
    await field(page, `Type ${group} to confirm`).fill(group);
    await submit(page, "Delete group");
  };

async function emptyGroupId({ page, go, admin }: Setting): Promise<void> {
  const committer = { groupId: "", generationId: -1, memberId: "" };
  const offsets = [{ topic: "orders", partition: 0, offset: 290n }];
  await admin.call(async (kafka) => commitOffsets(await kafka.anyConnection(), committer, offsets));
  await go("groups");
  await page.getByRole("link", { name: '""', exact: true }).click();
  await expectText(page, /^The group has no members, and is about 10 records/);
}

async function openTransaction({ page, go, node, access, admin }: Setting): Promise<void> {
  await new GroupAdmin(admin).commit("ledger", "classic", [{ topic: "payments", partition: 0, offset: 0n }]);
  const leave = await joinGroup(access, { type: "classic", group: "ledger", topic: "payments", clientId: "ledger-1" });
  const options = {
    transactionalId: "checkout",
    idempotent: true,
    maxInFlightRequests: 1,
    transactionTimeout: 600_000,
  };
  const producer = node.kafka.producer(options);
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: "payments", messages: [{ value: "paid", timestamp: String(HOUR_AGO_MS) }] });
  await go("groups/ledger");
  await expectText(page, "blocked at offset 0 by the open transaction of checkout");
  await go("transactions");
  await button(rowOf(page, "checkout"), "Abort").click();
  await submit(page, "Abort transaction");
  await go("groups/ledger");
  await expectText(page, "The group has consumed every record: only transaction markers");
  await Promise.all([leave(), producer.disconnect()]);
}

/** Without verification, Kafka accepts a transactional batch that no coordinator knows. Tidemark never does. */
async function hangingTransaction({ page, go, admin }: Setting): Promise<void> {
  await alterConfigs(admin, { kind: "broker", name: "" }, [["transaction.partition.verification.enable", "false"]]);
  const producer = { id: 4242, epoch: 0, baseSequence: 0 };
  const batch = buildBatch([{ value: "lost", timestamp: HOUR_AGO_MS }], { producer, isTransactional: true });
  const topicData = [{ name: "refunds", partitionData: [{ index: 0, records: batch }] }];
  const request = { transactionalId: "gone", acks: -1, timeoutMs: 5000, topicData };
  await until("the transactional record is accepted", () => admin.request(produce, request), RETRIES);
  await go("transactions");
  await expectText(rowOf(page, "refunds-0"), "4242");
  await screenshot(page, "hanging");
  await button(rowOf(page, "refunds-0"), "Abort").click();
  await submit(page, "Abort transaction");
  await expectText(page, /^None found in/);
}

async function brokers({ page, go, node }: Setting): Promise<void> {
  await go("brokers");
  await expectText(rowOf(page, "Broker 1"), /^[\d.]+ [kM]B$/);
  await go("brokers/1");
  await expectText(page, node.bootstrap);
  await expectText(page, "orders");
  await go("brokers/1?tab=cluster");
  await go("brokers/1?tab=settings");
  await expectText(page, "log.dirs");
}

async function accessControl({ page, go }: Setting): Promise<void> {
  await go("access");
  await button(page, "Create user").click();
  await field(page, "Name").fill("alice");
  await button(page.getByRole("dialog"), "Create").click();
  await submit(page, "Done");
  await button(page, "Add ACL").click();
  await field(page, "User").fill("alice");
  await field(page, "Name").fill("orders");
  await field(page, "Read").check();
  await submit(page, "Add");
  await expectText(page.getByRole("region", { name: "ACLs", exact: true }), "orders");
  await expectText(page.getByRole("region", { name: "Users", exact: true }), "alice");
}

const STEPS: Readonly<Record<string, (setting: Setting) => Promise<void>>> = {
  overview,
  "records and search": records,
  "live tail": liveTail,
  "partitions and groups of a topic": topicTabs,
  "topic changes": topicChanges,
  "offset reset": offsetReset,
  "classic group": groupOfType("classic"),
  "consumer group": groupOfType("consumer"),
  "share group": groupOfType("share"),
  "empty group id": emptyGroupId,
  "open transaction": openTransaction,
  "hanging transaction": hangingTransaction,
  brokers,
  access: accessControl,
};

async function screenshot(page: Page, name: string): Promise<void> {
  const directory = process.env["CONSOLE_SHOTS"];
  if (directory !== undefined)
    await page.screenshot({ path: path.join(directory, `kafka-${name.replaceAll(" ", "-")}.png`) });
}

/** Runs every step, even after a failure. Returns the number of failed steps. */
async function runSteps(setting: Setting): Promise<number> {
  const { page } = setting;
  const faults: string[] = [];
  page.on("response", (response) => {
    if (response.status() >= 400) faults.push(`HTTP ${response.status()} from ${new URL(response.url()).pathname}`);
  });
  let failed = 0;
  for (const [name, step] of Object.entries(STEPS)) {
    await step(setting).catch((error: unknown) => faults.push(String(error)));
    await screenshot(page, name);
    console.log(`${faults.length === 0 ? "ok    " : "FAILED"} ${name}`);
    if (faults.length > 0) failed++;
    for (const fault of faults.splice(0)) console.log(fault);
  }
  return failed;
}

async function useConsole(node: KafkaNode): Promise<number> {
  const access = { brokers: [node.bootstrap], name: node.bootstrap, dial: directDial, security: {}, close() {} };
  const admin = new AdminClient(access);
  await seed(node, admin);
  const run = new Run(["console", "--bootstrap", node.bootstrap, "--port", "0"]);
  process.once("exit", () => run.process.kill());
  const [browser] = await Promise.all([TestBrowser.launch(), run.says("#token=")]);
  try {
    const address = run.out.trim();
    const page = await browser.visit(address);
    await page.locator(".shell").waitFor();
    const go = async (below: string): Promise<void> => {
      await page.goto(new URL(`./${below}`, address).href);
      await expectText(page.getByRole("banner"), /^Live$/);
      await page.locator(".loading").first().waitFor({ state: "detached" });
      assert.deepEqual(await page.getByRole("alert").allInnerTexts(), [], `/${below} shows a problem`);
    };
    const failed = await runSteps({ node, access, admin, page, go });
    assert.equal(run.err, "", "the console logged a problem");
    return failed;
  } finally {
    admin.close();
    run.process.kill();
    await Promise.all([run.exit(), browser.close()]);
  }
}

cleanUpAtExit();
// The benchmark's Kafka is newer than that of the conformance tests.
const jars = await kafkaJars();
if (!jars.ok) throw new Error(`Apache Kafka is not available: ${jars.reason}`);
const version = /kafka-clients-([\d.]+)\.jar/.exec(readdirSync(jars.folder).join())?.[1];
const java = { file: "java", args: ["-XX:TieredStopAtLevel=1", ...javaArguments(jars.folder, "512m")] };
const directory = mkdtempSync(path.join(tmpdir(), "tidemark-console-kafka-"));
process.once("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
// With an authorizer, so that the access page has ACLs. The console's anonymous user is a superuser.
const kafkaNode = await KafkaNode.start(java, directory, { isClosed: true });
const failedSteps = await useConsole(kafkaNode);
await kafkaNode.stop();
const total = Object.keys(STEPS).length;
console.log(`console: ${total - failedSteps} of ${total} steps passed against Apache Kafka ${version}`);
process.exit(failedSteps === 0 ? 0 : 1);
