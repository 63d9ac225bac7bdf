import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "@jest/globals";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import type { Locator, Page } from "playwright-core";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import { until } from "#testing/until.ts";
import { recordOfJson } from "../../cli/produce/json-record.ts";
import { alterConfigs } from "../../client/admin/config-requests.ts";
import { requestPartitions } from "../../client/admin/topic-requests.ts";
import type { Address } from "../../client/network/dial.ts";
import { TopicProducer } from "../../client/producer/topic-producer.ts";
import { FakeRegistry, withSchemaId } from "../../client/schemas/testing/fake-registry.ts";
import type { InputOf } from "../../console/api/api.ts";
import type { OffsetRange, TailPosition } from "../../console/api/records.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { recordsRoutes } from "../../console/server/records/routes.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite, type TestRecord } from "./harness.ts";
import { RouteCaller } from "./route-caller.ts";

const MARKUP = `<img src=x onerror="alert('x')">`;
const START_MS = Date.now() - 3_600_000 - (Date.now() % 1000);
const ORDERS = 1200;
const BINARY = Buffer.from([0xff, 0, 0xc3, 0x28, 10]);
const LARGE_BYTES = 50_000_000;
const ENDLESS = `${"[0,1,2,3,4,5,6,7,8,9].all(a, ".repeat(12)}true${")".repeat(12)}`;

let site: ConsoleSite;
let browser: TestBrowser;
let registry: FakeRegistry;
let running: RunningConsole;
let server: RouteCaller;

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);

/** Order `n` is written `n` seconds after the start. Partition 2 gets a tenth of the orders. */
const order = (n: number): TestRecord => ({
  key: `order-${n}`,
  value: JSON.stringify({
    id: n,
    status: n % 100 === 7 ? "failed" : "paid",
    total: ((n * 37) % 5000) / 10,
    customer: { name: n === 3 ? "Zoë Müller" : `Customer ${n % 90}`, country: ["DE", "FR", "US"][n % 3] },
    items: [{ sku: `A-${n % 17}`, quantity: 1 + (n % 3) }],
  }).replace("ü", "\\u00fc"),
  headers: { source: n % 2 === 0 ? "web" : "app" },
  partition: n % 10 === 0 ? 2 : n % 2,
  timestampMs: START_MS + n * 1000,
});

beforeAll(async () => {
  const single = { partitions: 1, replicationFactor: 1 };
  const compaction = { "cleanup.policy": "compact", "segment.bytes": "2048", "min.cleanable.dirty.ratio": "0.01" };
  const topics = {
    ...Object.fromEntries(
      ["odd", "copies", "live", "avro", "ledger", "aging", "growing", "fields", "dlq.orders"].map((name) => [
        name,
        single,
      ]),
    ),
    orders: { partitions: 3, replicationFactor: 1 },
    large: { ...single, config: { "max.message.bytes": "60000000" } },
    compacted: { ...single, config: compaction },
  };
  const users = { writer: { access: [{ topics: ["orders"], roles: ["Producer"] }] } };
  [site, browser, registry] = await Promise.all([
    ConsoleSite.start({ brokers: 2, topics, users }),
    TestBrowser.launch(),
    FakeRegistry.start(),
  ]);
  running = await site.console({ registry: registry.settings });
  server = new RouteCaller(recordsRoutes, site.access);
  await alterConfigs(site.admin, { kind: "broker", name: "" }, [["log.cleaner.backoff.ms", "100"]]);
  await site.write("orders", range(ORDERS).map(order));
  await site.write("odd", [
    {
      key: MARKUP,
      value: `{"id":9223372036854775807,${JSON.stringify(MARKUP)}:"\u202e"}`,
      headers: { [MARKUP]: MARKUP },
    },
    { key: "", value: null },
    { key: BINARY, value: BINARY, headers: { b: "1", 1: "2" } },
    { key: "null", value: MARKUP },
  ]);
});
afterEach(() => browser.closePages());
afterAll(async () => {
  server.close();
  await Promise.all([browser.close(), registry.close(), site.dispose()]);
});

const button = (scope: Page | Locator, name: string | RegExp): Locator =>
  scope.getByRole("button", { name, exact: true });
const panel = (page: Page): Locator => page.locator(".side-panel");
const row = (page: Page, position: string): Locator => page.locator(`[data-record="${position}"]`);
const firstRow = (page: Page): Locator => page.locator("[data-record]").first();

async function search(page: Page, filter: string): Promise<void> {
  await page.getByRole("searchbox", { name: "Filter" }).fill(filter);
  await page.keyboard.press("Enter");
}

async function downloaded(page: Page, control: Locator): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  return readFileSync(await download.path());
}

type ReadInput = InputOf<"records.read">;

const readInput = (topic: string, more: Partial<ReadInput> = {}): ReadInput => ({
  topic,
  partitions: null,
  isCommittedOnly: true,
  filter: null,
  extent: { kind: "all" },
  isNewestFirst: true,
  columns: [],
  limit: 5000,
  ...more,
});

async function read(topic: string, more: Partial<ReadInput> = {}, from = server) {
  const events = await from.stream("records.read", readInput(topic, more));
  const remaining = new Map(events.flatMap((event) => event.remaining).map((one) => [one.partition, one]));
  const rows = events.flatMap((event) => event.rows);
  return {
    rows,
    keys: rows.map(({ key }) => key.text),
    notes: events.flatMap((event) => event.notes),
    remaining: [...remaining.values()].filter(({ from: first, to }) => first < to),
  };
}

describe("in the browser", () => {
  test("a topic opens on its newest records, and jumps to the oldest, a time or an offset", async () => {
    const page = await browser.open(running, { path: "topics/orders" });
    await expectText(page, "50 of about 1,200 records");
    await expectText(firstRow(page), "order-1199");
    await inspect(page, "records");
    await page.getByRole("group", { name: "Records" }).press("End");
    await expectText(page, "250 of about 1,200 records");
    await page.getByLabel("Start").selectOption("Oldest first");
    await expectText(firstRow(page), "order-0");
    await page.getByLabel("Start").selectOption("From a time");
    await page
      .getByLabel("Time in UTC")
      .fill(new Date(START_MS + 600_000).toISOString().slice(0, 19).replace(/:00$/, ""));
    await page.keyboard.press("Enter");
    await expectText(firstRow(page), "order-600");
    await page.getByLabel("Start").selectOption("From an offset");
    await page.getByLabel("Partitions", { exact: true }).selectOption("Partition 2");
    await page.getByLabel("Offset", { exact: true }).fill("100");
    await page.keyboard.press("Enter");
    await expectText(page, /^20 records$/);
    await page.reload();
    await expectText(firstRow(page), "order-1000");
  });

  test("a search finds escaped text, says what it searched, and continues; a field becomes a filter", async () => {
    const page = await browser.open(running, { path: "topics/orders" });
    await search(page, "MÜLLER");
    await expectText(page, /^Searched all 1,200 records \(.* kB\) in 3 partitions: 1 found$/);
    await search(page, "paid");
    await expectText(page, /^Searched 5\d\d records \(about 4\d %\), back to .* UTC: 500 found$/);
    await button(page, "Search further back").click();
    await expectText(page, "1,000 found");
    await button(page, "Search further back").click();
    await expectText(page, "in 3 partitions: 1,188 found");
    await search(page, "order-107");
    await expectText(page, "11 found");
    await page.getByRole("row").filter({ hasText: "failed" }).click();
    await button(panel(page), /^country:/).click();
    await button(page, "Add column").click();
    await page.getByRole("cell", { name: "US", exact: true }).first().waitFor();
    await button(panel(page), /^status:/).click();
    await inspect(page, "records-panel");
    await button(page, "Filter by this").click();
    await expectText(page, "in 3 partitions: 12 found");
    expect(await page.getByRole("searchbox", { name: "Filter" }).inputValue()).toBe('value.status == "failed"');
    await page.getByRole("radio", { name: "Text" }).check();
    await firstRow(page).click();
    await button(panel(page), /^id:/).click();
    await button(page, "Filter by this").click();
    await expectText(page, "in 3 partitions: 1 found");
    expect(await page.getByRole("radio", { name: "CEL" }).isChecked()).toBe(true);
    await search(page, "value.statsu == 1");
    await expectText(page, "field not found: statsu");
    await expectText(page, "No record matches");
    await search(page, "value.status ==");
    await expectText(page, "The filter is not valid CEL: column");
  });

  test("a search can be stopped, and keeps what it has found", async () => {
    const records = range(400).map((n) => ({ key: `k${n}`, value: "x".repeat(2000) }));
    for (const batch of [records.slice(0, 200), records.slice(200)]) await site.write("aging", batch);
    const page = await browser.open(await site.console({ fetchBytesPerSecond: 1 }), {
      path: "topics/aging?start=oldest&q=k0",
    });
    // A time slice may end within the first batch, before any size is known.
    await expectText(page, /^Searching: (0 B|.* of about .*), up to .*, 1 found$/);
    await button(page, "Stop").click();
    await expectText(page, /^Searched \d+ records \(about \d+ %\), up to .*: 1 found$/);
    await button(page, "Search further").waitFor();
  });

  test("a search that is stopped before its first progress can be continued", async () => {
    const page = await browser.open(running, { path: "topics/odd" });
    await row(page, "0:0").waitFor();
    const { promise: held, resolve: hold } = Promise.withResolvers();
    await page.route("**/records.read", hold, { times: 1 });
    await search(page, "null");
    await held;
    await button(page, "Stop").click();
    await expectText(page, "No record has matched so far");
    await button(page, "Search further back").click();
    await expectText(page, "1 found");
  });

  test("markup stays text, numbers stay exact, and null, empty and binary look different", async () => {
    const page = await browser.open(running, { path: "topics/odd?record=0:0" });
    await expectText(panel(page), "9223372036854775807");
    await expectText(panel(page), '"\\u202e"');
    await expectText(row(page, "0:3"), MARKUP);
    expect(await panel(page).getByText(MARKUP).count()).toBe(4);
    expect(await page.locator("main img").count()).toBe(0);
    expect(await page.locator("td .field-absent, td .badge").allInnerTexts()).toEqual([
      "binary",
      "binary",
      "empty",
      "null",
    ]);
    await button(page, "Copy link").click();
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe(`${running.url}topics/odd?record=0:0`);
    await row(page, "0:0").getByRole("link").press("ArrowUp");
    await page.keyboard.press("ArrowUp");
    await expectText(panel(page), "0000  ff 00 c3 28 0a");
    await inspect(page, "records-odd");
    await page.keyboard.press("Escape");
    await panel(page).waitFor({ state: "detached" });
  });

  test("records are produced, resent byte for byte, and exported as lines for tidemark produce", async () => {
    const page = await browser.open(running, { path: "topics/copies" });
    const dialog = page.getByRole("dialog");
    await expectText(page, "No records yet");
    await button(page, "Produce").click();
    await dialog.getByLabel("Key", { exact: true }).fill("0g");
    await dialog.getByRole("radio", { name: "Hex" }).first().check();
    await dialog.getByLabel("Value", { exact: true }).fill('{"hello":"wörld"}');
    await button(dialog, "Add header").click();
    await dialog.getByLabel("Header 1 name").fill("by");
    await button(dialog, "Produce").click();
    await expectText(dialog, "The key is not valid hex");
    await inspect(page, "records-produce");
    await dialog.getByLabel("Key", { exact: true }).fill("6b");
    await button(dialog, "Produce").click();
    await expectText(row(page, "0:0"), "wörld");

    await page.goto(`${running.url}topics/odd?record=0:2`);
    await expectText(panel(page), "0000  ff");
    await button(page, "Resend").click();
    await dialog.getByLabel("Topic").fill("missing");
    await button(dialog, "Resend").click();
    await expectText(dialog, "Topic missing does not exist");
    await dialog.getByLabel("Topic").fill("copies");
    await button(dialog, "Resend").click();
    await expectText(page, "Wrote offset 1 of partition 0 in copies");

    await page.goto(`${running.url}topics/copies`);
    await button(page, "Export").click();
    const lines = String(await downloaded(page, button(dialog, "Export"))).split("\n");
    const records = lines.slice(0, -1).map((line) => recordOfJson(Buffer.from(line), { key: "utf8", value: "utf8" }));
    expect(records.map(({ key, value, headers }) => [key, value, headers.map(String)])).toEqual([
      [Buffer.from("k"), Buffer.from('{"hello":"wörld"}'), ["by,"]],
      [BINARY, BINARY, ["1,2", "b,1"]],
    ]);
    expect([...(await site.admin.cluster(null)).topics.keys()]).not.toContain("missing");
  });

  test("the live tail pauses on scrolling, and has no stream while the tab is hidden", async () => {
    const write = (from: number, count: number): Promise<void> =>
      site.write(
        "live",
        range(count).map((n) => ({ value: `event ${from + n}` })),
      );
    const page = await browser.open(running, { path: "topics/live?live=1" });
    await expectText(page, "Following");
    await write(0, 100);
    await expectText(firstRow(page), "event 99");
    await page.getByRole("group", { name: "Records" }).press("End");
    await row(page, "0:0").waitFor();
    await write(100, 3);
    await button(page, "Paused: show 3 new records").click();
    await expectText(firstRow(page), "event 102");
    const setHidden = (value: boolean): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, "hidden", { value: ${value}, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"))`);
    await Promise.all([
      page.waitForEvent("requestfailed", (one) => one.url().endsWith("records.tail")),
      setHidden(true),
    ]);
    await write(103, 1000);
    await setHidden(false);
    await expectText(firstRow(page), "event 1102");
    await expectText(page, "403 records, 700 skipped because they arrived too fast");
    await button(page, "Export").click();
    await expectText(page.getByRole("dialog"), "Saves one JSON line");
    expect(await page.getByText("listed records").count()).toBe(0);
  });

  test("the live tail shows the records of a partition that was added while it was not connected", async () => {
    const page = await browser.open(running, { path: "topics/growing" });
    await expectText(page, "No records yet");
    await requestPartitions(site.admin, "growing", 2);
    const hasGrown = async (broker: Address): Promise<boolean> => {
      const request = {
        topics: [{ name: "growing" }],
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      };
      const { topics } = await site.admin.call((kafka) => kafka.request(metadata, request, broker));
      return topics[0]!.partitions.length === 2;
    };
    for (const broker of (await site.admin.cluster([])).brokers.values()) await until(() => hasGrown(broker));
    await site.write("growing", [{ value: "early", partition: 1 }]);
    await button(page, "Live").click();
    await expectText(row(page, "1:0"), "early");
  });

  test("a denied read or live tail removes the listed records", async () => {
    const page = await browser.open(running, { path: "topics/odd" });
    const denial = { status: 403, json: { kind: "denied", message: "the ACL was deleted" } };
    for (const [name, control] of Object.entries({ read: "Refresh", tail: "Live" })) {
      await row(page, "0:0").waitFor();
      await page.route(`**/records.${name}`, (route) => route.fulfill(denial), { times: 1 });
      await button(page, control).click();
      await expectText(page, "The ACL was deleted");
      expect(await firstRow(page).count()).toBe(0);
      await button(page, "Refresh").click();
    }
  });

  test("the panel offers no overlong filter, takes keys beside a selection, and keeps errors apart", async () => {
    await site.write("fields", [{ value: "other" }, { value: JSON.stringify({ long: "x".repeat(2000) }) }]);
    const page = await browser.open(running, { path: "topics/fields?record=0:1" });
    await button(panel(page), /^long:/).focus();
    await page.evaluate("getSelection().selectAllChildren(document.activeElement)");
    await page.keyboard.press("Enter");
    await button(page, "Add column").waitFor();
    expect(await button(page, "Filter by this").count()).toBe(0);
    await page.route("**/records.download", (route) => route.abort());
    await button(page, "Download the value").click();
    await expectText(panel(page), "does not respond");
    await button(page, "Next record").click();
    await expectText(panel(page), "other");
    expect(await panel(page).getByText("does not respond").count()).toBe(0);
  });

  test("records are decoded and searched by their schemas, and a dead registry is named", async () => {
    const fields = [{ name: "id", type: "long" }];
    const id = registry.add({ schema: { type: "record", name: "Payment", fields } });
    await site.write("avro", [
      { value: withSchemaId(id, [0xfe, ...range(8).map(() => 0xff), 0x01]) },
      { value: withSchemaId(id, [2]) },
      { value: withSchemaId(99, [2]) },
    ]);
    const page = await browser.open(running, { path: "topics/avro?q=9223372036854775807" });
    await expectText(page, "1 found, 1 undecodable");
    await row(page, "0:0").click();
    await expectText(panel(page), `Avro, schema ${id}: Payment`);
    await registry.close();
    await site.write("avro", [{ value: withSchemaId(98, [2]) }]);
    await page.goto(`${running.url}topics/avro?record=0:3`);
    await expectText(panel(page), "Cannot load schema 98: the registry is unreachable");
    await expectText(row(page, "0:3"), "undecodable");
  });

  test("a user who may only write gets no record, and is told the missing ACL", async () => {
    const user = site.credentials("writer");
    const page = await browser.open(await site.loginConsole(), { path: "topics/orders?record=0:0", user });
    await expectText(panel(page), "this needs an ACL that allows READ on topic orders");
    await expectText(page.locator(".records-notices"), "tidemark acls add User:writer read --topic=orders");
    expect(await page.getByText("order-").count()).toBe(0);
  });

  test("a logout removes the search from the address of every tab", async () => {
    const [login, path] = [await site.loginConsole(), "topics/odd?q=private"];
    const page = await browser.open(login, { path, user: site.credentials("admin") });
    const other = await page.context().newPage();
    await other.goto(login.url + path);
    await other.locator(".shell").waitFor();
    await button(page, "Log out").click();
    for (const tab of [page, other]) await tab.getByLabel("Username").waitFor();
    expect([page.url(), other.url()]).toEqual([login.url, login.url]);
  });

  test("a 50 MB record has a preview and a download, and a compression bomb is skipped with a message", async () => {
    const value = Buffer.alloc(LARGE_BYTES, "large ");
    value.write("the needle", LARGE_BYTES - 100);
    const producer = await TopicProducer.connected(site.access, { topic: "large", acks: 1, compression: "zstd" });
    const bomb = { key: null, value: Buffer.alloc(100_000_000), headers: [], partition: 0, timestampMs: null };
    await producer.send(0, [bomb]);
    await producer.close();
    await site.write("large", [{ value }]);
    const page = await browser.open(running, { path: "topics/large?q=needle" });
    await expectText(
      page,
      "The batch with offset 0 of partition 0 cannot be read: it decompresses to more than 64 MiB",
    );
    await row(page, "0:1").getByText("needle").click();
    await expectText(panel(page), "Only the start is shown. Download all 50.0 MB.");
    expect((await downloaded(page, button(page, "Download the value"))).equals(value)).toBe(true);
  });
});

describe("on the server", () => {
  test.each([true, false])(
    "pages are merged by time, and continue exactly (newest first: %s)",
    async (isNewestFirst) => {
      const keys: string[] = [];
      let ranges: OffsetRange[] | null = null;
      while (ranges?.length !== 0) {
        const extent: ReadInput["extent"] = ranges === null ? { kind: "all" } : { kind: "ranges", ranges };
        const page = await read("orders", { isNewestFirst, extent, limit: 170 });
        keys.push(...page.keys);
        ranges = page.remaining;
      }
      const expected = range(ORDERS).map((n) => `order-${n}`);
      expect(keys).toEqual(isNewestFirst ? expected.reverse() : expected);
    },
  );

  test("a filter that never ends is stopped, and a broker that is down costs only its partitions", async () => {
    const { brokers, topics } = await site.admin.cluster(["orders"]);
    const partitions = topics.get("orders")!;
    const dead = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    await once(dead, "listening");
    const deadId = partitions[2]!.leader;
    const known = (address: Address): Address =>
      address.port === brokers.get(deadId)!.port ? { ...address, port: (dead.address() as AddressInfo).port } : address;
    const dial = { known, find: async (address: Address) => known(address) };
    const cut = new RouteCaller(recordsRoutes, { ...site.access, dial });
    const lost = partitions.filter(({ leader }) => leader === deadId).map(({ partition }) => partition);
    const ranges = [{ partition: 2, from: 0, to: 10 }];
    const [endless, whole, continued, none, written] = await Promise.all([
      read("odd", { filter: { kind: "cel", source: ENDLESS } }).catch(String),
      read("orders", {}, cut),
      read("orders", { extent: { kind: "ranges", ranges } }, cut),
      read("orders", { partitions: [2] }, cut).catch(String),
      cut.call("records.produce", { topic: "orders", partition: 2, key: null, value: null, headers: [] }).catch(String),
    ]).finally(() => {
      cut.close();
      dead.close();
    });
    expect(endless).toContain("was stopped at offset 3 of partition 0, because it needed more than 3 s of CPU time");
    expect(whole.notes).toEqual([expect.stringContaining(`${lost.join(", ")} could not be read`)]);
    expect(whole.rows.length).toBe(range(ORDERS).filter((n) => !lost.includes(order(n).partition!)).length);
    expect(continued).toMatchObject({ rows: [], remaining: ranges });
    expect(none).toContain("partition 2 could not be read");
    expect(written).toContain("the record was not written");
    expect((await read("odd")).rows).toHaveLength(4);
  });

  test("aborted and open transactions are listed only on request", async () => {
    const { username, password } = site.credentials("admin");
    const sasl = { mechanism: "scram-sha-512", username, password } as const;
    const kafka = new Kafka({ brokers: [...site.access.brokers], sasl, logLevel: logLevel.NOTHING });
    const options = { transactionalId: "ledger", createPartitioner: Partitioners.DefaultPartitioner };
    const producer = kafka.producer({ ...options, idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    for (const key of ["committed", "aborted", "open"]) {
      const transaction = await producer.transaction();
      await transaction.send({ topic: "ledger", messages: [{ key, value: null }] });
      if (key !== "open") await (key === "committed" ? transaction.commit() : transaction.abort());
    }
    await producer.disconnect();
    expect((await read("ledger")).keys).toEqual(["committed"]);
    expect((await read("ledger", { isCommittedOnly: false })).keys).toEqual(["open", "aborted", "committed"]);
    const outcomes = [0, 1, 2, 4, 5].map((offset) =>
      server.call("records.describe", { topic: "ledger", partition: 0, offset }).then(
        ({ transaction }) => transaction,
        ({ message }: Error) => message,
      ),
    );
    expect(await Promise.all(outcomes)).toEqual([
      "committed",
      "offset 1 of partition 0 holds a transaction marker, not a record",
      "aborted",
      "pending",
      "offset 5 of partition 0 has not been written; the log ends before 5",
    ]);
  });

  test("a compacted topic lists the records that are left", async () => {
    const rounds = range(4).map((round) => range(100).map((n) => ({ key: `k${n % 3}`, value: `${round}` })));
    for (const records of [[{ key: "first", value: "kept" }], ...rounds]) await site.write("compacted", records);
    const isCompacted = async (): Promise<boolean> => (await read("compacted")).rows.length <= 104;
    await until(isCompacted);
    const [newest, oldest] = [await read("compacted"), await read("compacted", { isNewestFirst: false })];
    expect(newest.rows.map(({ offset }) => offset)).toEqual([...range(103).map((n) => 400 - n), 0]);
    expect({ ...oldest, rows: oldest.rows.toReversed(), keys: oldest.keys.toReversed() }).toEqual(newest);
    await expect(server.call("records.describe", { topic: "compacted", partition: 0, offset: 5 })).rejects.toThrow(
      "compaction has removed it",
    );
  });

  test("offsets that are deleted during a search are named, and the rest is searched", async () => {
    const topics = [{ name: "orders", partitions: [{ partitionIndex: 2, offset: 100 }] }];
    const { brokers, topics: view } = await site.admin.cluster(["orders"]);
    const leader = brokers.get(view.get("orders")![2]!.leader)!;
    const remove = () =>
      site.admin.call((kafka) => kafka.request(deleteRecords, { topics, timeoutMs: 10_000 }, leader));
    const input = readInput("orders", { partitions: [2] });
    const events = await server.stream("records.read", input, (_, index) => index === 0 && remove());
    expect(events.flatMap(({ rows }) => rows).map(({ offset }) => offset)).toEqual(range(20).map((n) => 119 - n));
    expect(events.flatMap(({ notes }) => notes)).toEqual([
      "skipped offsets 0 to 99 of partition 2: deleted since the search began",
    ]);
    await expect(server.call("records.describe", { topic: "orders", partition: 2, offset: 5 })).rejects.toThrow(
      "offset 5 of partition 2 has been deleted; the log starts at 100",
    );
  });

  test("live tails that have reached their limit leave room for reads", async () => {
    const input = { topic: "odd", partitions: null, isCommittedOnly: true, filter: null, columns: [], from: [] };
    const { promise: closing, resolve: close } = Promise.withResolvers<"close">();
    const tail = () => server.stream("records.tail", { ...input, partitionCount: 1 }, () => closing);
    const tails = range(16).map(tail);
    try {
      await expect(tail()).rejects.toThrow("too many live views");
      expect((await read("odd")).rows).toHaveLength(4);
    } finally {
      close("close");
      await Promise.all(tails);
    }
  });

  test("a resumed live tail reports the offsets that its leader epoch has lost", async () => {
    const query = { topic: "odd", partitions: null, isCommittedOnly: true, filter: null, columns: [] };
    const tail = (from: TailPosition[]) =>
      server.stream("records.tail", { ...query, from, partitionCount: 1 }, () => "close");
    const end = (await tail([]))[0]!.positions[0]!;
    expect(end).toEqual({ partition: 0, offset: 4, leaderEpoch: expect.any(Number) });
    expect(await tail([{ ...end, offset: 9 }])).toMatchObject([
      { positions: [end], notes: [expect.stringContaining("lost offsets 4 to 8 of partition 0")] },
    ]);
  });

  test("a live tail with a filter sees every record, and reading creates no topic", async () => {
    const query = { topic: "aging", partitions: null, isCommittedOnly: true, columns: [], from: [], partitionCount: 1 };
    const records = range(3000).map((n) => ({ value: `late ${n}.` }));
    const events = await server.stream(
      "records.tail",
      { ...query, filter: { kind: "text", source: "late 7." } },
      ({ rows }, index) => (index === 0 ? site.write("aging", records) : rows.length > 0 && "close"),
    );
    expect(events.at(-1)).toMatchObject({ rows: [{ value: { text: "late 7." } }], skipped: 0 });
    await expect(read("absent")).rejects.toThrow("topic absent does not exist");
    expect([...(await site.admin.cluster(null)).topics.keys()]).not.toContain("absent");
  });
});

test("a dead letter links to its source record and to its share group", async () => {
  const source = { topic: "orders", partition: "1", offset: "3", group: MARKUP };
  const headers = Object.fromEntries(Object.entries(source).map(([name, text]) => [`__dlq.errors.${name}`, text]));
  await site.write("dlq.orders", [{ value: null, headers }]);
  const page = await browser.open(running, { path: "topics/dlq.orders?record=0:0" });
  const group = panel(page).getByRole("link", { name: MARKUP });
  expect(await group.getAttribute("href")).toBe(`/groups/${encodeURIComponent(MARKUP)}`);
  await panel(page).getByRole("link", { name: "orders-1, offset 3" }).click();
  await expectText(panel(page), "order-7");
});
