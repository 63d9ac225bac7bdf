/* Single sign-on with a real issuer, broker and browser. */
import { randomUUID } from "node:crypto";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from "@jest/globals";
import type { Page } from "playwright-core";
import { until } from "#testing/until.ts";
import { storeAcls } from "../../client/admin/acl-requests.ts";
import { ConsoleClient } from "../../console/server/testing/console-client.ts";
import { AUDIENCE, TestIssuer } from "../harness/oidc/issuer.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";
import { oidcOptionsFor } from "./oidc-options.ts";

let issuer: TestIssuer;
let site: ConsoleSite;
let browser: TestBrowser;
let url: string;

beforeAll(async () => {
  issuer = await TestIssuer.start({ redirectUris: ["http://127.0.0.1/kafka/login/callback"] });
  const oauth = { ...issuer.oauth, groupsClaim: ["groups"], prefix: "sso:" };
  [site, browser] = await Promise.all([
    ConsoleSite.start({ brokers: 1, topics: { orders: { partitions: 1 } }, users: {}, authentication: { oauth } }),
    TestBrowser.launch(),
  ]);
  const orders = { resourceType: "TOPIC", resourceName: "orders", patternType: "LITERAL", host: "*" } as const;
  await storeAcls(site.admin, [
    { ...orders, principal: "Group:sso:payments", operation: "READ", permission: "ALLOW" },
    { ...orders, principal: "Group:sso:staff", operation: "DESCRIBE", permission: "ALLOW" },
  ]);
  await site.write("orders", [{ value: "first order" }]);
  const oidc = { ...oidcOptionsFor(issuer, "") };
  const passwordMechanism = site.credentials("admin").mechanism;
  ({ url } = await site.loginConsole({
    basePath: "/kafka/",
    authentication: {
      kind: "credentials",
      passwordMechanism,
      acceptsToken: true,
      usernamePrefix: "sso:",
      groupsClaim: ["groups"],
      oidc,
    },
  }));
  // The port is known only now.
  oidc.url = url;
});
beforeEach(() => {
  Object.assign(issuer, { audience: AUDIENCE, tokenLifetimeSeconds: 3600 });
  issuer.accounts.set("alice", { groups: ["staff", "payments"] });
});
afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose(), issuer.close()]));

const click = (page: Page, name: string): Promise<void> => page.getByRole("button", { name, exact: true }).click();

async function logIn(account: string, path = ""): Promise<Page> {
  const page = await browser.visit(url + path, [issuer.url]);
  await click(page, "Log in with single sign-on");
  await page.getByLabel("Account").fill(account);
  await click(page, "Continue");
  return page;
}

test("a login returns to its page with the group's access, and a logout stays on the console", async () => {
  const page = await logIn("alice", "topics/orders?record=0:0");
  await expectText(page, "first order");
  await expectText(page, "sso:alice");
  expect(page.url()).toBe(`${url}topics/orders?record=0:0`);
  const stored = await page.evaluate<string>("JSON.stringify([localStorage, sessionStorage])");
  expect([...issuer.tokens, "login-secret"].filter((secret) => stored.includes(secret))).toEqual([]);
  await click(page, "Log out");
  await expectText(page, "Log in with single sign-on");
  await inspect(page, "single-sign-on");
  expect(page.url()).toBe(url);
});

test("a live search outlasts its token, and ends when the person is removed from the group", async () => {
  // The console refreshes after half of the lifetime, so the session survives a stall of ten seconds.
  issuer.tokenLifetimeSeconds = 24;
  const page = await logIn("alice", "topics/orders?live=1");
  await expectText(page, "Following");
  const requests: string[] = [];
  page.on("request", (request) => void requests.push(request.url()));
  const expiredAtMs = Date.now() + issuer.tokenLifetimeSeconds * 1000;
  await until(() => Date.now() > expiredAtMs);
  await site.write("orders", [{ value: "second order" }]);
  await expectText(page, "second order");
  issuer.accounts.set("alice", { groups: ["staff"] });
  await expectText(page, "User:sso:alice is not authorized");
  await expectText(page, "tidemark acls add Group:sso:staff read");
  expect(await page.getByText("second order").count()).toBe(0);
  expect(requests.filter((request) => /records\.tail|session\.login/.test(request))).toEqual([]);
});

test("a person sees their groups apart from users, and is warned of an ACL without the prefix", async () => {
  const cluster = {
    resourceType: "CLUSTER",
    resourceName: "kafka-cluster",
    patternType: "LITERAL",
    host: "*",
  } as const;
  await storeAcls(site.admin, [{ ...cluster, principal: "Group:sso:admins", operation: "ALL", permission: "ALLOW" }]);
  issuer.accounts.set("alice", { groups: ["admins", "readers"] });
  const page = await logIn("alice", "access");
  await expectText(page, "Member of 2 groups");
  const groups = page.getByRole("table", { name: "All OAuth groups" });
  for (const name of ["sso:readers", "sso:payments"]) await groups.getByRole("link", { name }).waitFor();
  expect(await groups.getByText("Your group").count()).toBe(2);
  expect(await page.getByRole("table", { name: "All users" }).innerText()).not.toContain("sso:");
  await inspect(page, "access-groups");
  await click(page, "Add ACL");
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("User", { exact: true }).fill("Group:contractors");
  await dialog.getByLabel("Name", { exact: true }).fill("orders");
  await dialog.getByLabel("Read", { exact: true }).check();
  await click(page, "Add");
  await expectText(page, "write Group:sso:contractors");
});

test("a token with 1,000 groups logs in, also when it is pasted, and a larger one says what to change", async () => {
  issuer.accounts.set("alice", { groups: ["payments", ...Array.from({ length: 999 }, () => randomUUID())] });
  const issued = issuer.tokens.length;
  await expectText(await logIn("alice", "topics/orders"), "first order");
  expect((await new ConsoleClient(url).login({ kind: "token", token: issuer.tokens[issued]! })).status).toBe(200);
  issuer.accounts.set("alice", { groups: Array.from({ length: 1000 }, () => randomUUID().repeat(2)) });
  await expectText(await logIn("alice"), "include fewer groups");
});

test("a rejected token shows its audience beside the expected one", async () => {
  issuer.audience = "account";
  const page = await logIn("alice");
  await expectText(page, 'audience is "account" (expected "kafka")');
  expect(page.url()).toBe(url);
});

test("the issuer's denial is shown, and a password still works", async () => {
  const page = await logIn("stranger");
  await expectText(page, "access_denied: no such account");
  await click(page, "Use Kafka credentials");
  await page.getByLabel("Username").fill("admin");
  await page.locator("input[name=password]").fill(site.credentials("admin").password);
  await click(page, "Log in");
  await page.locator(".shell").waitFor();
});

test("another origin links to the console's address, and a stray callback returns only to the console", async () => {
  const forwarded = url.replace("127.0.0.1", "localhost");
  const page = await browser.visit(forwarded);
  await expectText(page, `Single sign-on works only at ${url}`);
  await page.evaluate(`sessionStorage.setItem("tidemark/kafka/login-return-path", "${issuer.url}")`);
  await page.goto(`${forwarded}login/callback?code=a&state=b`);
  await expectText(page, "was not started in this tab");
  expect(page.url()).toBe(forwarded);
});
