import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { FakeRegistry, withSchemaId } from "../../client/schemas/testing/fake-registry.ts";
import { LiveSite, withoutCreationNotice } from "../harness/live-site.ts";

const site = new LiveSite();
let registry: FakeRegistry;

const ORDER = { type: "record", name: "Order", fields: [{ name: "id", type: "long" }] };
const LONG_MAX = [0xfe, ...Array<number>(8).fill(0xff), 1];
const UNKNOWN = "cannot load schema 99: the registry does not have it (HTTP 404)";
const records = [
  [withSchemaId(2, [2, 97]), withSchemaId(1, LONG_MAX)],
  [withSchemaId(99, []), Buffer.from("plain")],
  [null, withSchemaId(99, [])],
  [null, withSchemaId(1, [2])],
] as const;

const consume = (topic: string, ...args: string[]) =>
  site.told("consume", topic, "--schema-registry", registry.settings.url, ...args);

async function produce(topic: string, lines: string, ...args: string[]): Promise<void> {
  const options = ["--format", "json", "--schema-registry", registry.settings.url, ...args];
  const told = await site.run(["produce", topic, "--data", site.folder, ...options], lines).told();
  expect({ code: told.code, err: withoutCreationNotice(told.err) }).toEqual({ code: 0, err: "" });
}

beforeAll(async () => {
  [registry] = await Promise.all([FakeRegistry.start(), site.started("--brokers", "1")]);
  registry.add({ schema: ORDER });
  registry.add({ schema: '"string"' });
  const lines = records.map(([key, value]) =>
    JSON.stringify({ partition: 0, keyBase64: key?.toString("base64"), valueBase64: value.toString("base64") }),
  );
  await produce("orders", lines.join("\n"));
});

afterAll(() => Promise.all([site.dispose(), registry.close()]));

test("a group commits the records before a printed value that cannot be decoded, and the command fails", async () => {
  const first = await consume("orders", "--group", "shop", "--until-end");
  expect(first).toMatchObject({ code: 1, out: '{"id":9223372036854775807}\nplain\n' });
  expect(first.err).toContain(`orders-0: the value at offset 2: ${UNKNOWN}`);
  const rest = await consume("orders", "--group", "shop", "--until-end", "--value-encoding", "hex");
  expect(rest).toEqual({ code: 0, out: "0000000063\n000000000102\n", err: "" });
});

test("JSON lines have the decoded parts or the errors, and are produced again byte for byte", async () => {
  const { code, out } = await consume("orders", "--json");
  expect(code).toBe(0);
  expect(out).toContain('"key":"a","value":{"id":9223372036854775807},');
  const lines = out.trimEnd().split("\n");
  expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject([
    { valueSchema: { id: "1", format: "Avro", name: "Order" } },
    { keyError: UNKNOWN, value: "plain" },
    { key: null, valueError: UNKNOWN },
    { value: { id: 1 } },
  ]);
  await produce("copy", out, "--partitioner", "same");
  const copy = await consume("copy", "--format", "key-value", "--key-encoding", "hex", "--value-encoding", "hex");
  expect(copy.out).toBe(
    records.map(([key, value]) => `${key?.toString("hex") ?? ""}\t${value.toString("hex")}\n`).join(""),
  );
});

test("a registry that never responds does not fail raw bytes", async () => {
  registry.route("/subjects/raw-value/versions/latest", () => {});
  await produce("raw", '{"value":"text"}');
  expect((await consume("raw", "--value-encoding", "utf8")).out).toBe("text\n");
});

test("JSON is encoded with the latest version or an id of an external registry", async () => {
  registry.route("/subjects/typed-value/versions/latest", (response) => void response.end('{"id":1,"schema":""}'));
  await produce("typed", '{"key":"a","value":{"id":1}}', "--key-schema", "id:2", "--value-schema", "latest");
  const { out } = await consume("typed", "--format", "key-value", "--key-encoding", "hex", "--value-encoding", "hex");
  expect(out).toBe("00000000020261\t000000000102\n");
});

test("with --avro-json, bytes have one character each and are not base64", async () => {
  const id = registry.add({ schema: '["null","bytes"]' });
  await produce("latin", '{"value":{"bytes":"abcd"}}', "--value-schema", `id:${id}`, "--avro-json");
  expect((await consume("latin")).out).toBe('"YWJjZA=="\n');
});
