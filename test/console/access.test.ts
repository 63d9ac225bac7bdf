import path from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import type { Locator, Page } from "playwright-core";
import type { AclRow } from "#contract/acls.ts";
import { storeAcls } from "../../client/admin/acl-requests.ts";
import { alterConfigs, configsOf } from "../../client/admin/config-requests.ts";
import { alterQuotas } from "../../client/admin/quota-requests.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

const DENY: AclRow = {
  resourceType: "TOPIC",
  resourceName: "ord",
  patternType: "PREFIXED",
  principal: "User:*",
  host: "*",
  operation: "READ",
  permission: "DENY",
};
const DENY_TEXT = "Deny READ on topics that start with ord for User:*";
const ON_CLUSTER = { resourceType: "CLUSTER", resourceName: "kafka-cluster", patternType: "LITERAL" } as const;
const ALL_BROKERS = { kind: "broker", name: "" } as const;

let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  const reader = { access: [{ topics: ["orders"], groups: ["billing"], roles: ["Consumer"] }] };
  const options = {
    brokers: 1,
    topics: { orders: { partitions: 1 } },
    users: { reader, auditor: reader, blind: reader },
  };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
  const describes = { principal: "User:auditor", operation: "DESCRIBE", permission: "ALLOW" } as const;
  await storeAcls(site.admin, [DENY, { ...DENY, ...ON_CLUSTER, ...describes }]);
  await site.write("orders", [{ value: "first" }]);
});
afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose()]));

const button = (scope: Page | Locator, name: string): Locator => scope.getByRole("button", { name, exact: true });
const field = (page: Page, label: string): Locator => page.getByRole("dialog").getByLabel(label, { exact: true });
const submit = (page: Page, label: string): Promise<void> => button(page.getByRole("dialog"), label).click();

const fileOf = (user: string): string => path.join(site.folder, "secrets", `${user}-kafka`, "client.properties");

/** Standard error of a command that fails with the user's credentials. */
async function failureOf(user: string, command: string, target = ["--data", site.folder]): Promise<string> {
  const file = fileOf(user);
  const { code, err } = await site.run([...command.split(" "), ...target, "--command-config", file], "line\n").told();
  expect({ code, lineCount: err.trim().split("\n").length, err }).toMatchObject({ code: 1, lineCount: 1 });
  return err;
}

test("the console names a Deny only to a user who may describe ACLs", async () => {
  const running = await site.loginConsole({ commandOptions: ["--profile", "own"], adminOptions: ["--data", "d"] });
  const auditor = await browser.open(running, { path: "topics/orders", user: site.credentials("auditor") });
  await expectText(auditor, `A Deny ACL rejects this: ${DENY_TEXT}`);
  expect(await auditor.getByText("acls add").count()).toBe(0);
  await button(auditor, "Delete").and(auditor.locator("[aria-disabled]")).click({ force: true });
  await expectText(auditor, /^tidemark acls add User:auditor delete --topic=orders --data d$/);

  const reader = await browser.open(running, { path: "topics/orders", user: site.credentials("reader") });
  await expectText(reader, "a Deny ACL may also be the cause");
  expect(await reader.getByText("start with ord").count()).toBe(0);
});

test.each(["consume orders", "consume orders --group billing"])("`%s` names the Deny", async (command) => {
  const line = await failureOf("auditor", command);
  expect(line).toContain(`a Deny ACL rejects this: ${DENY_TEXT}`);
  expect(line).not.toContain("acls add");
});

test("a command names a Deny of DESCRIBE, although the ACLs allow its own operation", async () => {
  const own = { ...DENY, resourceName: "hidden", principal: "User:auditor" };
  await storeAcls(site.admin, [
    { ...own, permission: "ALLOW" },
    { ...own, operation: "DESCRIBE" },
  ]);
  expect(await failureOf("auditor", "consume hidden")).toContain("a Deny ACL rejects this: Deny DESCRIBE on topics");
});

test("a user who may alter ACLs but not describe them adds one, and sees no Deny", async () => {
  const own = { ...DENY, ...ON_CLUSTER, principal: "User:blind" };
  await storeAcls(site.admin, [
    { ...own, operation: "ALTER", permission: "ALLOW" },
    { ...own, operation: "DESCRIBE" },
  ]);
  const add = ["acls", "add", "dave", "read", "--topic", "t", "--data", site.folder];
  expect(await site.run([...add, "--command-config", fileOf("blind")]).told()).toMatchObject({ code: 0, err: "" });
  expect(await failureOf("blind", "consume orders")).not.toContain(DENY_TEXT);
});

test("a command's advice has no credentials of the user, and removes the denial as printed", async () => {
  const line = await failureOf("reader", "topics create mine");
  expect(line).toContain("a Deny ACL may also be the cause");
  const advice = `acls add User:reader create --topic=mine --data ${site.folder}`;
  expect(line).toContain(`\`tidemark ${advice}\``);
  expect(await site.run(advice.split(" ")).told()).toMatchObject({ code: 0, err: "" });

  const { bootstrap } = site.clusterFile();
  expect(await failureOf("auditor", "produce orders", ["--bootstrap", bootstrap])).toContain(
    `User:auditor write --topic=orders --bootstrap ${bootstrap} --command-config ADMIN_PROPERTIES_FILE\``,
  );
});

test("an ACL that exists already is not reported as added", async () => {
  const add = () => site.told("acls", "add", "carol", "read", "--topic", "t", "--output", "json");
  const first = await add();
  expect(first).toMatchObject({ code: 0, err: "" });
  expect(await add()).toMatchObject({ code: 0, out: first.out, err: "tidemark: the ACL exists already\n" });

  const page = await browser.open(await site.console(), { path: "access" });
  for (const [operations, outcome] of [
    [["Read"], "The ACL exists already"],
    [["Read", "Write"], "Added 1 ACL; 1 exists already"],
  ] as const) {
    await button(page, "Add ACL").click();
    await field(page, "User").fill("carol");
    await field(page, "Name").fill("t");
    for (const operation of operations) await field(page, operation).check();
    await submit(page, "Add");
    await expectText(page, outcome);
  }
});

test("quotas that another client has removed are not reported as removed", async () => {
  await alterQuotas(site.admin, { entity: { user: "carol" }, values: { producer_byte_rate: 1000 } });
  const page = await browser.open(await site.console(), { path: "access" });
  await button(page, "Remove the quotas of user carol").click();
  await page.route("**/access.changeQuotas", async (route) => {
    await alterQuotas(site.admin, { entity: { user: "carol" }, values: { producer_byte_rate: null } });
    await route.continue();
  });
  await submit(page, "Remove");
  await expectText(page, "do not exist any more");
});

test("a cluster-wide setting is added, and a change without an effect says so", async () => {
  const key = "log.cleaner.backoff.ms";
  const page = await browser.open(await site.console(), { path: "brokers/0?tab=cluster" });
  await button(page, "Add a setting").click();
  await field(page, "Key").fill("log.cleanup.policy");
  expect(await button(page.getByRole("dialog"), "Save").isDisabled()).toBe(true);
  await field(page, "Key").fill(key);
  await field(page, "Value").fill("20s");
  await expectText(page, `tidemark configs set ${key}=20000`);
  await inspect(page, "add-setting");
  await submit(page, "Save");
  await expectText(page, `Set ${key}`);
  expect(await configsOf(site.admin, ALL_BROKERS)).toContainEqual(
    expect.objectContaining({ name: key, value: "20000" }),
  );

  await button(page, `Edit ${key}`).click();
  await submit(page, "Save");
  await expectText(page, `${key} has this value already`);
  await button(page, `Reset ${key}`).click();
  await alterConfigs(site.admin, ALL_BROKERS, [[key, null]]);
  await submit(page, "Reset");
  await expectText(page, `${key} is not set any more`);
});
