import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import type { Page } from "playwright-core";
import { FakeRegistry, withSchemaId } from "../../client/schemas/testing/fake-registry.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import type { PartitionerName } from "../../console/api/records.ts";
import { recordsRoutes } from "../../console/server/records/routes.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";
import { RouteCaller } from "./route-caller.ts";

const MARKUP = `<img src=x onerror="alert('x')">`;
const MONEY = { type: "record", name: "Money", fields: [{ name: "cents", type: "long" }] };
const FIELDS = [
  { name: "id", type: "int", doc: MARKUP },
  { name: "total", type: "Money" },
];
const orderSchema = (...fields: object[]) => ({
  schema: JSON.stringify({ type: "record", name: "Order", fields }),
  references: [{ name: "Money", subject: "types/money", version: 1 }],
});
const ORDER_JSON = '{"id":7,"total":{"cents":21}}';
/** The big-endian long 2^40, which starts like the schema id 65536. */
const LONG_KEY = Buffer.from("0000010000000000", "hex");

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;
let order: Buffer;
let orderId: number;

async function register(subject: string, body: object): Promise<number> {
  const { username, password } = site.credentials("admin");
  const response = await fetch(
    `${site.clusterFile().schemaRegistry}/subjects/${encodeURIComponent(subject)}/versions`,
    {
      method: "POST",
      headers: { "content-type": "application/json", authorization: `Basic ${btoa(`${username}:${password}`)}` },
      body: JSON.stringify(body),
    },
  );
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return (JSON.parse(text) as { id: number }).id;
}

beforeAll(async () => {
  const topics = Object.fromEntries(["orders", "other", "copy", "typed"].map((name) => [name, { partitions: 1 }]));
  topics["wide"] = { partitions: 6 };
  const reading = (topic: string) => ({ access: [{ topics: [topic], groups: [topic], roles: ["Consumer"] }] });
  const users = { shop: reading("orders"), stranger: reading("other") };
  [site, browser] = await Promise.all([
    ConsoleSite.start({ brokers: 1, topics, users, args: ["--schemas", "--http-port", "0"] }),
    TestBrowser.launch(),
  ]);
  running = await site.loginConsole();
  await register("types/money", { schema: JSON.stringify(MONEY) });
  orderId = await register("orders-value", orderSchema(...FIELDS));
  await register("orders-value", orderSchema(...FIELDS, { name: "note", type: ["null", "string"], default: null }));
  await Promise.all(Array.from({ length: 50 }, (_, n) => register(`topic-${n}-key`, { schema: '"string"' })));
  order = withSchemaId(orderId, [14, 42]);
  for (const topic of ["orders", "other"]) await site.write(topic, [{ key: LONG_KEY, value: order }]);
});
afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose()]));

const open = (user: string, path: string): Promise<Page> =>
  browser.open(running, { path, user: site.credentials(user) });

test("consume decodes without settings, and its JSON is written back byte for byte", async () => {
  const { out } = await site.told("consume", "orders", "--json");
  expect(JSON.parse(out)).toEqual({
    ...{ topic: "orders", partition: 0, offset: 0, timestampMs: expect.any(Number), headers: {} },
    key: LONG_KEY.toString(),
    value: JSON.parse(ORDER_JSON),
    valueBase64: order.toString("base64"),
    valueSchema: { id: String(orderId), format: "Avro", name: "Order" },
  });
  expect(await site.run(["produce", "copy", "--format", "json", "--data", site.folder], out).exit()).toBe(0);
  const [text, raw] = await Promise.all([
    site.told("consume", "orders", "--format", "key-value"),
    site.told("consume", "copy", "--format", "key-value", "--value-encoding", "utf8"),
  ]);
  expect(text).toEqual({ code: 0, out: `${LONG_KEY}\t${ORDER_JSON}\n`, err: "" });
  expect(raw).toEqual({ code: 0, out: `${LONG_KEY}\t${order}\n`, err: "" });
});

test("every format is decoded, with ids from the only context that has the topic's subject", async () => {
  const proto = { schemaType: "PROTOBUF", schema: 'syntax = "proto3"; message Count { int32 n = 1; }' };
  const subject = ":.staging:staged-value";
  const records = [
    { value: withSchemaId(await register(subject, { schema: '"string"' }), "\u0002a") },
    { value: withSchemaId(await register(":.staging:count", proto), [0, 8, 5]) },
    { value: withSchemaId(await register(":.staging:any", { schemaType: "JSON", schema: "{}" }), "[ 1 ]") },
  ];
  await site.write("staged", records);
  expect((await site.told("consume", "staged")).out).toBe('"a"\n{"n":5}\n[1]\n');
});

test("subjects are paged and searched", async () => {
  const page = await open("admin", "");
  await page.getByRole("link", { name: "Schemas" }).click();
  await expectText(page, /^5\d subjects/);
  await expectText(page.getByRole("row", { name: "orders-value" }), "BACKWARD");
  await inspect(page, "subjects");
  await page.getByRole("button", { name: "Next page" }).click();
  await expectText(page, "types/money");
  await page.getByLabel("Filter subjects").fill("ORDERS");
  await page.getByRole("row", { name: "orders-value Avro BACKWARD 2" }).waitFor();
});

test("a record leads to its schema, and a topic to its subject with the changes between versions", async () => {
  const page = await open("shop", "topics/orders?record=0:0");
  await expectText(page, "shown as stored");
  await page.getByRole("link", { name: `Avro, schema ${orderId}: Order` }).click();
  await page.getByRole("link", { name: "orders-value, version 1" }).click();
  await expectText(page, JSON.stringify(MARKUP));
  await page.getByRole("link", { name: "orders", exact: true }).click();
  await page.getByRole("link", { name: "orders-value" }).click();
  await expectText(page, "1 line added, 0 removed");
  expect(await page.locator("ins").innerText()).toContain('{"name": "note", "type": ["null", "string"]');
  expect(await page.locator("main img").count()).toBe(0);
  await inspect(page, "subject");
  await page.getByRole("link", { name: "types/money, version 1" }).click();
  await expectText(page, '"cents"');
});

test("a viewer gets no schema that its ACLs hide, although another viewer has loaded it", async () => {
  await expectText(await open("admin", "topics/other"), "cents");
  const page = await open("stranger", "topics/other?record=0:0");
  await expectText(page, `cannot load schema ${orderId}`);
  expect(await page.locator("main").innerText()).not.toContain("cents");
  await page.getByRole("link", { name: "Schemas" }).click();
  await expectText(page, "No subjects yet");
  await page.goto(`${running.url}schemas/orders-value`);
  await expectText(page, "tidemark acls");
});

test("an external registry takes precedence, and its ids are not linked", async () => {
  await using registry = await FakeRegistry.start();
  const schema = JSON.stringify({ type: "fixed", name: "External", size: 2 });
  registry.route(`/schemas/ids/${orderId}`, (response) => void response.end(JSON.stringify({ schema })));
  const external = await site.console({ registry: registry.settings });
  const page = await browser.open(external, { path: "topics/orders?record=0:0" });
  await expectText(page, `Avro, schema ${orderId}: External`);
  expect(await page.getByRole("link", { name: "External" }).count()).toBe(0);
});

test("produce encodes JSON and warns of raw bytes, and consume reads past a poison record", async () => {
  await register("types/id", { schemaType: "JSON", schema: '{"type":"integer"}' });
  const references = [{ name: "id.json", subject: "types/id", version: 1 }];
  await register("typed-key", { schemaType: "JSON", schema: '{"$ref":"id.json"}', references });
  const id = await register("typed-value", orderSchema(...FIELDS));
  const produce = (lines: string, ...args: string[]) =>
    site.run(["produce", "typed", "--data", site.folder, ...args], lines).told();
  const poison = JSON.stringify({ key: "raw", valueBase64: withSchemaId(id, []).toString("base64") });
  expect(await produce(poison, "--format", "json")).toMatchObject({
    code: 0,
    err: expect.stringMatching(/^[^\n]*--key-schema latest\n$/),
  });
  const schemas = ["--key-separator", "|", "--key-schema", "version:1", "--value-schema", "latest"];
  const { code, err } = await produce(`1|${ORDER_JSON}\n2|{"id":8,"total":{}}\n`, ...schemas);
  expect([code, err]).toEqual([1, expect.stringMatching(/standard input:2: .*value.total.cents is missing/)]);
  expect(await site.told("consume", "typed", "--format", "key-value")).toEqual({
    code: 0,
    out: expect.stringContaining(`\n1\t${ORDER_JSON}\n`),
    err: expect.stringContaining("the value at offset 0 is printed as stored"),
  });
});

test("the produce form warns of raw bytes, and encodes JSON", async () => {
  const page = await open("admin", "topics/orders");
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Produce" }).click();
  await expectText(dialog, "can stop its consumers");
  await dialog.getByRole("radio", { name: "Schema" }).last().check();
  await dialog.getByLabel("Value", { exact: true }).fill('{"id":"8"}');
  await dialog.getByRole("button", { name: "Produce" }).click();
  await expectText(dialog, "value.id must be an integer");
  await inspect(page, "records-produce-schema");
  await dialog.getByLabel("Value", { exact: true }).fill(ORDER_JSON);
  await dialog.getByRole("button", { name: "Produce" }).click();
  await expectText(page, '"note":null');
});

test("resending warns of a record that lacks the schema of its target", async () => {
  const caller = new RouteCaller(recordsRoutes, site.access);
  try {
    const record = {
      topic: "copy",
      partition: 0,
      key: null,
      value: { encoding: "utf8", text: "{}" },
      headers: [],
    } as const;
    const from = { topic: "copy", ...(await caller.call("records.produce", record)) };
    const warningsFor = async (topic: string) => (await caller.call("records.checkResend", { from, topic })).warnings;
    expect(await warningsFor("orders")).toEqual([expect.stringContaining("values are written without a schema")]);
    expect(await warningsFor("copy")).toEqual([]);
  } finally {
    caller.close();
  }
});

test("a resent key keeps its partition within a topic, and needs a partitioner between topics", async () => {
  const caller = new RouteCaller(recordsRoutes, site.access);
  try {
    // Of six partitions, Java hashes this key to 4, and librdkafka to 3.
    const record = { key: { encoding: "utf8", text: "a" }, value: null, headers: [] } as const;
    const resent = async (topic: string, partition: number, partitioner?: PartitionerName): Promise<number> => {
      const from = { topic, ...(await caller.call("records.produce", { ...record, topic, partition })) };
      return (await caller.call("records.resend", { from, to: { topic: "wide", partition: null, partitioner } }))
        .partition;
    };
    expect(await resent("wide", 1)).toBe(1);
    await expect(resent("copy", 0)).rejects.toThrow("choose the partitioner");
    expect(await resent("copy", 0, "java")).toBe(4);
    expect(await resent("copy", 0, "librdkafka")).toBe(3);
    expect(await resent("copy", 0, "same")).toBe(0);
  } finally {
    caller.close();
  }
});
