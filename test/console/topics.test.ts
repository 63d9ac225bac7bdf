import { afterAll, afterEach, beforeAll, describe, expect, test } from "@jest/globals";
import type { Locator, Page } from "playwright-core";
import type { AclRow } from "#contract/acls.ts";
import { controllerOf } from "../../cli/client/running.ts";
import { requestController } from "../../cli/local/controller-client.ts";
import { aclsOf, storeAcls } from "../../client/admin/acl-requests.ts";
import { alterConfigs, configsOf } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { quotasOf } from "../../client/admin/quota-requests.ts";
import { storePassword, usersOf } from "../../client/admin/user-requests.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

const MARKUP = `<img src=x onerror="alert('x')">`;

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;
let withLogin: RunningConsole;

beforeAll(async () => {
  const topics = { orders: { partitions: 3, config: { "retention.ms": "86400000" } }, payments: { partitions: 1 } };
  const users = { reader: { access: [{ topics: ["orders"], groups: ["billing"], roles: ["Consumer"] }] } };
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 1, topics, users }), TestBrowser.launch()]);
  [running, withLogin] = await Promise.all([site.console(), site.loginConsole()]);
  await site.write(
    "orders",
    Array.from({ length: 25 }, (_, n) => ({ value: `order ${n}`, partition: n < 20 ? 0 : 1 })),
  );
  await site.write("payments", [{ value: "a" }, { value: "b" }]);
  // On Kubernetes, the operator sends this request for a Topic resource.
  const { topicId } = (await site.status()).topics.find(({ name }) => name === "orders")!;
  const owner = { namespace: "sales", name: "orders", uid: "1", deletionPolicy: "Retain" } as const;
  await requestController(controllerOf(site.folder), { kind: "ownTopics", topics: [{ topicId, owner }] });
  await new GroupAdmin(site.admin).commit(MARKUP, "classic", [
    { topic: "orders", partition: 0, offset: 3n },
    { topic: "payments", partition: 0, offset: 0n },
  ]);
});
afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose()]));

const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });
const field = (page: Page, label: string): Locator => page.getByRole("dialog").getByLabel(label, { exact: true });
const section = (page: Page, name: string): Locator => page.getByRole("region", { name, exact: true });
const openTab = (page: Page, name: string): Promise<void> =>
  page.getByRole("navigation", { name: "Views of the topic" }).getByRole("link", { name }).click();

/** Submits the open dialog, and waits until it has closed. */
async function submit(page: Page, label: string): Promise<void> {
  await button(page.getByRole("dialog"), label).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

/** Playwright does not click a button with aria-disabled unless it is forced to. */
async function expectBlocked(page: Page, name: string, reason: string): Promise<void> {
  await button(page, name).and(page.locator("[aria-disabled]")).click({ force: true });
  await expectText(page, reason);
  expect(await page.getByRole("dialog").count()).toBe(0);
}

const ownConfigs = async (name: string): Promise<string[]> =>
  (await configsOf(site.admin, { kind: "topic", name }))
    .filter(({ configSource }) => configSource === 1)
    .map((one) => `${one.name}=${one.value}`);

describe("topics", () => {
  test("the list is filtered, and leads to a topic's partitions, groups and resource", async () => {
    const page = await browser.open(running, { path: "topics" });
    const names = (): Promise<string[]> => page.locator("tbody a").allInnerTexts();
    await expectText(page, "2 topics, 4 partitions");
    expect(await names()).toEqual(["orders", "payments"]);
    await page.getByLabel("Internal topics").check();
    await expectText(page, "__consumer_offsets");
    await inspect(page, "topics");
    await page.getByLabel("Filter topics").fill("ORD");
    await expectText(page, "1 topic, 3 partitions");
    await page.getByRole("link", { name: "orders" }).click();
    await expectText(page, "One failed broker would take orders offline (1 replica). Scale to 3 brokers and raise");

    await openTab(page, "Partitions");
    await expectText(page.locator("tbody tr").first(), /^20$/);
    await expectText(page.locator("tbody tr").first(), /^\d+ B$/);
    await inspect(page, "topic-partitions");

    await openTab(page, "Groups");
    const group = page.getByRole("row").filter({ hasText: MARKUP });
    await expectText(group.getByRole("cell").nth(3), /^17$/);
    await expectText(group.getByRole("cell").nth(4), /^19$/);

    await openTab(page, "Settings");
    await expectText(section(page, "Changed"), "(1 d)");
    await expectText(section(page, "Topic resource"), 'retention.ms: "86400000"');
    await inspect(page, "topic-settings");
    await button(page, "Edit retention.ms").click();
    await expectText(page.getByRole("dialog"), "sales/orders manages this topic. It will undo this change");
  });

  test("a topic is created, configured, grown and deleted", async () => {
    const page = await browser.open(running, { path: "topics?create=1" });
    await field(page, "Name").fill(MARKUP);
    await button(page, "Create").click();
    await expectText(page.getByRole("alert"), `'${MARKUP}' has characters other than`);
    await field(page, "Name").fill("-Audit");
    await field(page, "Replication factor").fill("2");
    for (const [ambiguous, says] of Object.entries({ 7: "has no unit", "1M": "minutes or months" })) {
      await field(page, "Retention").fill(ambiguous);
      await button(page, "Create").click();
      await expectText(page.getByRole("alert"), says);
    }
    await field(page, "Retention").fill("2h");
    await expectText(page.getByRole("dialog"), "Entered: 2 h");
    await button(page, "Create").click();
    await expectText(page.getByRole("alert"), /replication factor/i);
    await field(page, "Replication factor").fill("");
    await expectText(page, "tidemark topics create --config retention.ms=7200000 -- -Audit");
    await inspect(page, "topic-create");
    await submit(page, "Create");
    expect(await ownConfigs("-Audit")).toEqual(["retention.ms=7200000"]);

    await openTab(page, "Settings");
    await button(page, "Edit retention.bytes").click();
    await field(page, "Value").fill("1 GB");
    await expectText(page, "Entered: 1.00 GB");
    await submit(page, "Save");
    await expectText(section(page, "Changed"), "1000000000");
    await button(page, "Reset retention.ms").click();
    await submit(page, "Reset");
    expect(await ownConfigs("-Audit")).toEqual(["retention.bytes=1000000000"]);

    await button(page, "Add partitions").click();
    await expectText(page, "Keys will map to different partitions");
    await field(page, "Total number of partitions").fill("7");
    await submit(page, "Add");
    expect(await site.admin.partitionCount("-Audit")).toBe(7);

    await button(page, "Delete").click();
    expect(await button(page, "Delete topic").isDisabled()).toBe(true);
    await field(page, "Type -Audit to confirm").fill("-Audit");
    await button(page, "Delete topic").click();
    await expectText(page, "2 topics, 4 partitions");
    expect((await site.admin.cluster(["-Audit"])).topics.size).toBe(0);
  });

  test("a setting that can delete records is saved only once that value is confirmed", async () => {
    const page = await browser.open(running, { path: "topics/payments/settings" });
    await button(page, "Edit retention.ms").click();
    expect(await field(page, "Value").inputValue()).toBe("7d");
    await field(page, "Value").fill("3");
    await button(page, "Save").click();
    await expectText(page.getByRole("alert"), "has no unit");
    for (const days of [3, 2]) {
      await field(page, "Value").fill(`${days}d`);
      await button(page, "Save").click();
      await expectText(page.getByRole("dialog"), `can delete records older than ${days} d in topic payments`);
      expect(await button(page, "Save").isDisabled()).toBe(true);
      await field(page, "Allow these records to be deleted").check();
    }
    expect(await ownConfigs("payments")).toEqual([]);
    await inspect(page, "topic-setting-deletion");
    await submit(page, "Save");
    expect(await ownConfigs("payments")).toEqual(["retention.ms=172800000"]);
    await button(page, "Reset retention.ms").click();
    await submit(page, "Reset");
  });

  test("resetting a default of all brokers names the topics that would lose records", async () => {
    await alterConfigs(site.admin, { kind: "broker", name: "" }, [["log.retention.ms", "-1"]]);
    const page = await browser.open(running, { path: "brokers/0?tab=cluster" });
    await button(page, "Reset log.retention.ms").click();
    await button(page, "Reset").click();
    await expectText(page.getByRole("dialog"), "can delete records older than 7 d in topic payments.");
    await field(page, "Allow these records to be deleted").check();
    await submit(page, "Reset");
  });
});

describe("access", () => {
  test("a user with markup in its name gets a password, ACLs and quotas, and loses them", async () => {
    const page = await browser.open(running, { path: "access" });
    const principal = `User:${MARKUP}`;
    const acls = async (): Promise<AclRow[]> => (await aclsOf(site.admin)).filter((acl) => acl.principal === principal);
    await button(page, "Create user").click();
    await field(page, "Name").fill(MARKUP);
    await button(page, "Create").click();
    await expectText(page, "It cannot be shown again");
    const password = await page.getByRole("dialog").locator("pre").innerText();
    await submit(page, "Done");
    await (await browser.open(withLogin, { user: { username: MARKUP, password } })).close();

    await section(page, "Users").getByRole("link", { name: MARKUP }).click();
    await button(page, "Add ACL").click();
    await field(page, "Name").fill("eu-*");
    await field(page, "Read").check();
    await field(page, "Write").check();
    await expectText(page, "is not a pattern");
    expect(await button(page, "Add").isDisabled()).toBe(true);
    await inspect(page, "access-acl");
    await field(page, "Name").fill("eu-");
    await page.getByRole("combobox", { name: "Match" }).selectOption("Prefix");
    await submit(page, "Add");
    const stored = { resourceName: "eu-", patternType: "PREFIXED" };
    expect(await acls()).toMatchObject([
      { ...stored, operation: "READ" },
      { ...stored, operation: "WRITE" },
    ]);

    await button(page, "Set quotas").click();
    await field(page, "Produce rate").fill("10 MB");
    await submit(page, "Save");
    await expectText(section(page, "Quotas"), "10.0 MB/s");
    expect(await quotasOf(site.admin)).toEqual([{ entity: { user: MARKUP }, values: { producer_byte_rate: 1e7 } }]);
    await page.getByRole("main").getByRole("link", { name: "Access", exact: true }).click();
    await expectText(section(page, "Users"), "reader");
    await expectText(section(page, "Users"), "You, superuser");
    await inspect(page, "access");

    await button(page, `Remove ${MARKUP}: allow write on topics that start with eu-`).click();
    await submit(page, "Remove");
    await button(page, `Remove the quotas of user ${MARKUP}`).click();
    await submit(page, "Remove");
    await button(page, `Delete user ${MARKUP}`).click();
    await expectText(page, "Its 1 ACL will stay");
    await field(page, `Type ${MARKUP} to confirm`).fill(MARKUP);
    await submit(page, "Delete user");
    expect(await acls()).toMatchObject([{ operation: "READ" }]);
    expect(await quotasOf(site.admin)).toEqual([]);
    expect((await usersOf(site.admin)).map(({ user }) => user)).not.toContain(MARKUP);
  });

  test("an administrator without access to quotas keeps the rest, and is warned of a lockout", async () => {
    await storePassword(site.admin, { user: "ops", password: "first", isNew: true });
    const onCluster = { resourceType: "CLUSTER", resourceName: "kafka-cluster", patternType: "LITERAL" } as const;
    await storeAcls(site.admin, [
      { ...onCluster, principal: "User:ops", host: "*", operation: "ALTER", permission: "ALLOW" },
    ]);
    const page = await browser.open(withLogin, { path: "access", user: { username: "ops", password: "first" } });
    await expectText(section(page, "Quotas"), "tidemark acls add User:ops describe-configs --on-cluster");
    await button(page, "Remove ops: allow alter on the cluster").click();
    await expectText(page, "you will lock yourself out");
    expect(await button(page, "Remove").isDisabled()).toBe(true);
    await submit(page, "Cancel");

    await button(page, "Change the password of ops").click();
    await field(page, "New password").fill("s3cond secret");
    await field(page, "Repeat the password").fill("s3cond secret");
    await expectText(page, "tidemark users renew ops --password-file -");
    expect(await page.locator("body").innerText()).not.toContain("s3cond");
    await field(page, "Continue anyway").check();
    await submit(page, "Change password");
    const again = await browser.open(withLogin, {
      path: "access",
      user: { username: "ops", password: "s3cond secret" },
    });
    await expectText(section(again, "Users"), /^You$/);
  });
});

test("a user who may only consume is told which ACL each action needs", async () => {
  const page = await browser.open(withLogin, { path: "topics?create=1", user: site.credentials("reader") });
  await field(page, "Name").fill("mine");
  await button(page, "Create").click();
  await expectText(page.getByRole("dialog"), "tidemark acls add User:reader create --topic=mine");
  await submit(page, "Cancel");
  await expectText(page, "1 topic, 3 partitions");
  await page.getByRole("link", { name: "orders" }).click();
  await expectBlocked(page, "Delete", "allows DELETE on topic orders");
  await expectBlocked(page, "Add partitions", "allows ALTER on topic orders");
  await openTab(page, "Groups");
  await expectText(page, "No group has offsets for this topic");
  await page.getByRole("link", { name: "Access", exact: true }).click();
  await expectText(section(page, "Users"), "allows DESCRIBE on the cluster");
  await expectText(section(page, "ACLs"), "allows DESCRIBE on the cluster");
  await expectText(section(page, "Quotas"), "allows DESCRIBE_CONFIGS on the cluster");
  await expectBlocked(page, "Create user", "allows ALTER on the cluster");
  await page.goto(`${withLogin.url}topics/payments`);
  await expectText(page, "Topic not found");
});

test("a read-only console says why it changes nothing", async () => {
  const page = await browser.open(await site.console({ isReadOnly: true }), { path: "topics/orders/settings" });
  await expectBlocked(page, "Edit retention.ms", "This console is read-only");
});

test("without an authorizer, users and quotas are still shown", async () => {
  const open = await ConsoleSite.start({ brokers: 1 });
  try {
    const page = await browser.open(await open.console(), { path: "access" });
    await expectText(section(page, "ACLs"), "This cluster has no authorizer");
    await expectText(section(page, "Users"), "No user has a password");
    await expectText(section(page, "Quotas"), "No quotas are set");
    expect(await button(page, "Add ACL").count()).toBe(0);
  } finally {
    await open.dispose();
  }
});
