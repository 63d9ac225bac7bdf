import { once } from "node:events";
import { createServer as createHttpServer, request as httpRequest } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pipeline } from "node:stream";
import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import type { Page } from "playwright-core";
import { until } from "#testing/until.ts";
import { FakeRegistry, withSchemaId } from "../../client/schemas/testing/fake-registry.ts";
import { expectText, FOREIGN_HOST, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  const options = {
    brokers: 3,
    topics: { orders: { partitions: 6 } },
    users: { newcomer: {} },
    args: ["--no-restart"],
  };
  [site, browser] = await Promise.all([ConsoleSite.start(options), TestBrowser.launch()]);
  await until(() => site.isWhole());
});
afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose()]));

/** Forwards connections to a port of loopback, except while it is cut. */
async function cuttableProxy(target: number) {
  const sockets = new Set<Socket>();
  let isCut = false;
  const server = createServer((client) => {
    if (isCut) return void client.destroy();
    sockets.add(client);
    pipeline(client, connect(target, "127.0.0.1"), client, () => sockets.delete(client));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const setCut = (cut: boolean): void => {
    isCut = cut;
    if (cut) for (const socket of sockets) socket.destroy();
  };
  const close = async (): Promise<void> => {
    setCut(true);
    await once(server.close(), "close");
  };
  return { port: (server.address() as AddressInfo).port, setCut, [Symbol.asyncDispose]: close };
}

/** Forwards requests to a port of loopback with that port as the Host, so the browser's Origin no longer matches. */
async function hostRewritingProxy(target: number) {
  const server = createHttpServer((request, response) => {
    const headers = { ...request.headers, host: `127.0.0.1:${target}` };
    const options = { host: "127.0.0.1", port: target, method: request.method, path: request.url, headers };
    const upstream = httpRequest(options, (reply) => reply.pipe(response.writeHead(reply.statusCode!, reply.headers)));
    request.pipe(upstream.on("error", () => response.destroy()));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const close = async (): Promise<void> => {
    server.close().closeAllConnections();
    await once(server, "close");
  };
  return { port: (server.address() as AddressInfo).port, [Symbol.asyncDispose]: close };
}

/** The pixels of the partition map that have the light theme's warning colour. */
const warningPixels = (page: Page): Promise<number> =>
  page.evaluate(`(() => {
    const canvas = document.querySelector("canvas");
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    return new Uint32Array(data.buffer).filter((abgr) => abgr === 0xff40b7f5).length;
  })()`);

test("a wrong password is rejected; a user without topics gets first steps; logout ends the session", async () => {
  const running = await site.loginConsole({ basePath: "/kafka/shop/" });
  const page = await browser.visit(running.url);
  await page.getByLabel("Username").fill("newcomer");
  await page.getByLabel("Password").fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").waitFor();
  await inspect(page, "login");

  await page.getByLabel("Password").fill(site.credentials("newcomer").password);
  await page.keyboard.press("Enter");
  await expectText(page, "All 3 brokers are up");
  await expectText(page, "User:newcomer");
  await expectText(page, `bootstrap.servers=${site.access.brokers.join(",")}`);
  await inspect(page, "overview-empty");
  expect(await page.getByRole("link", { name: "Topics" }).getAttribute("href")).toBe("/kafka/shop/topics");

  await page.getByRole("button", { name: "Log out" }).click();
  await page.getByLabel("Username").waitFor();
  await page.reload();
  await page.getByLabel("Username").waitFor();
});

test("an address starts one session, and its token leaves the address bar", async () => {
  const running = await site.console();
  const address = running.newAddress();
  const page = await browser.visit(address);
  await expectText(page, "All 6 partitions are in sync");
  expect(page.url()).toBe(running.url);
  await page.reload();
  await expectText(page, "All 6 partitions are in sync");

  await expectText(await browser.visit(address), "tidemark console --new-address");
});

test("a foreign Host and a foreign Origin are rejected with their remedies, and do not use up the token", async () => {
  const running = await site.console();
  const address = running.newAddress();
  const foreign = await browser.visit(address.replace("127.0.0.1", FOREIGN_HOST));
  await expectText(foreign, `the console does not accept the host ${FOREIGN_HOST}; use 127.0.0.1 or localhost`);

  await using proxy = await hostRewritingProxy(running.port);
  const proxied = await browser.visit(address.replace(`:${running.port}/`, `:${proxy.port}/`));
  await expectText(proxied, "Origin does not match its Host; a proxy must forward the Host header unchanged");

  await expectText(await browser.visit(address), "All 6 partitions are in sync");
});

test("a hostile schema is explained as text at its record, and other records are still decoded", async () => {
  await using registry = await FakeRegistry.start();
  const markup = "<img src=x onerror=alert(1)>";
  const avro = (type: unknown) => ({ type: "record", name: "Order", fields: [{ name: "next", type }] });
  const cases = [
    { schema: `${"[".repeat(10_000)}${"]".repeat(10_000)}`, shown: "nested more than 200 levels deep" },
    { schema: avro("Order"), shown: "nested more than 200 levels deep" },
    // The payload says that the array has 2^40 items, and a null takes no bytes.
    { schema: avro({ type: "array", items: "null" }), shown: "it expands to more than" },
    { schema: avro(markup), shown: `the type ${markup} is not defined` },
    { schema: avro("long"), shown: String(2 ** 40) },
  ];
  const payload = [0x80, 0x80, 0x80, 0x80, 0x80, 0x40];
  const records = cases.map(({ schema }) => ({ value: withSchemaId(registry.add({ schema }), payload) }));
  await site.write("orders", records);
  const page = await browser.open(await site.console({ registry: registry.settings }), { path: "topics/orders" });
  for (const [offset, { shown }] of cases.entries()) {
    await page.locator(`[data-record="0:${offset}"]`).click();
    await expectText(page.locator(".side-panel"), new RegExp(`schema ${offset + 1}\\b`));
    await expectText(page.locator(".side-panel"), shown);
  }
});

test("the keyboard finds a topic by name, and reaches a page's filter", async () => {
  const page = await browser.open(await site.console(), { path: "no/such/page/%ff" });
  await expectText(page, "Page not found");
  await expectText(page, /^Live$/);
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search by name" }).fill("ord");
  await page.getByRole("option", { name: "orders" }).waitFor();
  await inspect(page, "name-search");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { name: "orders" }).waitFor();

  await page.getByRole("navigation", { name: "Console" }).getByRole("link", { name: "Topics" }).press("Enter");
  await page.getByRole("heading", { name: "Topics" }).waitFor();
  await page.keyboard.press("/");
  expect(await page.evaluate("document.activeElement.type")).toBe("search");
});

test("a killed leader shows in the sentence, on the map and on the timeline; data outlasts a cut", async () => {
  const running = await site.console();
  await using network = await cuttableProxy(running.port);
  const page = await browser.visit(running.newAddress().replace(`:${running.port}/`, `:${network.port}/`));
  await expectText(page, "All 6 partitions are in sync");
  await inspect(page, "overview");
  expect(await warningPixels(page)).toBe(0);

  const leader = await site.leaderOf("orders");
  site.killBroker(leader);
  await expectText(page, `Broker ${leader} is down; 6 partitions are under-replicated; writes continue`);
  const entry = page.getByRole("listitem").filter({ hasText: `Broker ${leader} went down: connection refused` });
  await expectText(entry, "2 partitions of orders elected a new leader");
  expect(await warningPixels(page)).toBeGreaterThan(0);
  await inspect(page, "overview-failover");

  await page.getByRole("radio", { name: "Table" }).check();
  const cells = await page.getByRole("row").nth(1).getByRole("cell").allInnerTexts();
  expect(cells.slice(0, 4)).toEqual(["orders", "0", "Under-replicated", String(await site.leaderOf("orders"))]);

  network.setCut(true);
  await expectText(page, "The console's server does not respond. Reconnecting.");
  await expectText(page, /^Last known: .*6 partitions are under-replicated/);
  await inspect(page, "overview-disconnected");
  network.setCut(false);
  await expectText(page, /^Live$/);
});

test("a dead broker that the controller cannot fence is not reported as healthy", async () => {
  // Two brokers must remain: one that has neither a controller nor a peer soon disconnects its clients.
  const whole = await ConsoleSite.start({ brokers: 3, topics: { orders: { partitions: 3 } }, args: ["--no-restart"] });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => whole.dispose());
  const page = await browser.open(await whole.console());
  await expectText(page, "All 3 partitions are in sync");
  whole.signal("controller", "SIGSTOP");
  const leader = await page
    .getByRole("link", { name: /^Broker \d leads/ })
    .first()
    .locator("strong")
    .innerText();
  whole.killBroker(Number(leader.slice(-1)));
  await expectText(page, `${leader.toLowerCase()} does not respond`);
  await expectText(page, "writes may fail until the controller reacts");
});
