import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { SchemaDecoder } from "./schema-decoder.ts";
import { FakeRegistry, withSchemaId } from "./testing/fake-registry.ts";
import type { RecordBytes } from "./wire-format.ts";

const GUID = "01234567-89ab-cdef-0123-456789abcdef";
const INT = { schema: '"int"' };
const recordOf = (value: Buffer | null): RecordBytes => ({ topic: "t", key: null, value, headers: [] });
const reference = (subject: string) => ({ name: subject, subject, version: 1 });

let registry: FakeRegistry;
let clock: FakeClock;
let decoder: SchemaDecoder;

beforeEach(async () => {
  registry = await FakeRegistry.start();
  clock = new FakeClock();
  decoder = new SchemaDecoder(registry.settings, clock);
});
afterEach(() => registry.close());

/** The JSON or the error. */
async function outcome(id: number, payload: Parameters<typeof withSchemaId>[1] = [2]): Promise<string> {
  const decoding = await decoder.decode(recordOf(withSchemaId(id, payload)), "value");
  return decoding.kind === "plain" ? "plain" : decoding.kind === "decoded" ? decoding.json : decoding.error;
}

const paths = (): string[] => registry.requests.map(({ path }) => path);

describe("decoding by schema", () => {
  test("a schema is requested once, and then used without waiting", async () => {
    const record = recordOf(withSchemaId(registry.add(INT), [84]));
    const expected = { kind: "decoded", json: "42", schema: { id: "1", format: "Avro", name: null } };
    expect(decoder.decodeCached(record, "value")).toBeNull();
    expect(await Promise.all([decoder.decode(record, "value"), decoder.decode(record, "value")])).toEqual([
      expected,
      expected,
    ]);
    expect(decoder.decodeCached(record, "value")).toEqual(expected);
    expect(paths()).toEqual(["/schemas/ids/1?subject=t-value"]);
  });

  test.each([null, "", "7b7d", "00000001", "0000000000000007", "00ffffffff00"])("%j has no schema id", (hex) => {
    const value = hex === null ? null : Buffer.from(hex, "hex");
    expect(decoder.decodeCached(recordOf(value), "value")).toEqual({ kind: "plain" });
  });

  test("a header with a GUID applies to its part of the record", async () => {
    registry.add({ schemaType: "PROTOBUF", schema: "message M { optional int32 n = 1; }" }, { guid: GUID });
    const header = Buffer.from(`01${GUID.replaceAll("-", "")}00`, "hex");
    const bytes = Buffer.from([8, 5]);
    const record: RecordBytes = {
      topic: "t",
      key: bytes,
      value: bytes,
      headers: [[Buffer.from("__key_schema_id"), header]],
    };
    expect(await decoder.decode(record, "key")).toEqual({
      kind: "decoded",
      json: '{"n":5}',
      schema: { id: GUID, format: "Protobuf", name: "M" },
    });
    expect(await decoder.decode(record, "value")).toEqual({ kind: "plain" });
  });

  test("each topic gets the schema of its context, with the references of that context", async () => {
    const enumOf = (symbol: string) => ({ schema: { type: "enum", name: "E", symbols: [symbol] } });
    registry.add(enumOf("DEFAULT"), { subject: "e" });
    registry.add(enumOf("OTHER"), { subject: ":.other:e" });
    registry.route("/schemas/ids/9", (response) => {
      const subject = response.req.url!.endsWith("subject=u-value") ? ":.other:u-value" : "t-value";
      response.end(JSON.stringify({ schema: '"E"', subject, references: [reference("e")] }));
    });
    expect(await outcome(9, [0])).toBe('"DEFAULT"');
    const other = { ...recordOf(withSchemaId(9, [0])), topic: "u" };
    expect(await decoder.decode(other, "value")).toMatchObject({ json: '"OTHER"' });
  });

  test("a schema that the registry does not find under the topic's subject is requested by its id alone", async () => {
    registry.route("/schemas/ids/1", (response) => {
      response.writeHead(response.req.url!.includes("?") ? 404 : 200).end(JSON.stringify(INT));
    });
    expect(await outcome(1)).toBe("1");
  });

  test("references are requested once each, even if they are deleted or form a cycle", async () => {
    const schemaOf = (name: string, type: string) => ({ type: "record", name, fields: [{ name: "f", type }] });
    registry.add({ schema: schemaOf("B", "int"), references: [reference("a/x")] }, { subject: "b?" });
    const id = registry.add({ schema: schemaOf("A", "B"), references: [reference("b?")] }, { subject: "a/x" });
    expect(await outcome(id)).toBe('{"f":{"f":1}}');
    expect(paths().slice(1)).toEqual([
      "/subjects/b%3F/versions/1?deleted=true",
      "/subjects/a%2Fx/versions/1?deleted=true",
    ]);
  });

  test("a JSON record keeps its tokens, and no $ref or reference is requested", async () => {
    const schema = { title: "Order", $ref: `${registry.settings.url}/ref` };
    const id = registry.add({ schemaType: "JSON", schema, references: [reference("a")] });
    const record = recordOf(withSchemaId(id, '{\n "id": 9223372036854775807, "a b": [1.0, "\\" \\\\", " "]\n}'));
    expect(await decoder.decode(record, "value")).toEqual({
      kind: "decoded",
      json: '{"id":9223372036854775807,"a b":[1.0,"\\" \\\\"," "]}',
      schema: { id: "1", format: "JSON Schema", name: "Order" },
    });
    expect(paths()).toEqual(["/schemas/ids/1?subject=t-value"]);
  });

  test.each([
    ["it is not valid JSON", () => "1 2"],
    ["it is not valid UTF-8", () => [34, 255, 34]],
    ["it is nested more than 200 levels deep", () => "[".repeat(100_000)],
    ["it has more than 1000000 values", () => `[${"0,".repeat(1_000_001)}0]`],
    ["it is larger than 16 MiB", () => Buffer.alloc(17 * 1024 * 1024)],
  ])("a JSON record is rejected if %s", async (problem, payload) => {
    const id = registry.add({ schemaType: "JSON", schema: "true" });
    expect(await outcome(id, payload())).toBe(`cannot decode with schema 1 (JSON Schema): ${problem}`);
  });

  test("an error that quotes a schema is one short line", async () => {
    const error = await outcome(registry.add({ schema: JSON.stringify(`a\n\u001b${"b".repeat(500)}`) }));
    expect(error).toMatch(/^cannot use schema 1 \(Avro\): the type a\\u000a\\u001bb+…$/);
  });

  test("the oldest schemas are evicted from a full cache", async () => {
    const ids = [1, 2, 3].map(() => registry.add({ schema: { type: "int", doc: "x".repeat(3 * 1024 * 1024) } }));
    for (const id of ids) await outcome(id);
    const kinds = ids.map((id) => decoder.decodeCached(recordOf(withSchemaId(id, [2])), "value")?.kind);
    expect(kinds).toEqual([undefined, "decoded", "decoded"]);
  });
});

describe("the registry", () => {
  test("gets the credentials, under the path of its URL", async () => {
    decoder = new SchemaDecoder({ url: `${registry.settings.url}/apis/v7`, authorization: "Bearer t", ca: null });
    await outcome(7);
    expect(registry.requests).toEqual(
      ["7?subject=t-value", "7"].map((id) => ({ path: `/apis/v7/schemas/ids/${id}`, authorization: "Bearer t" })),
    );
  });

  test("is trusted over TLS only with its CA", async () => {
    const { chain, key, authorities } = await processFiles(await authorityOf("registry"));
    await using server = createServer({ cert: chain, key }, (_, response) => response.end(JSON.stringify(INT)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    decoder = new SchemaDecoder({ url, authorization: null, ca: authorities }, clock);
    expect(await outcome(1)).toBe("1");
    decoder = new SchemaDecoder({ url, authorization: null, ca: null }, clock);
    expect(await outcome(1)).toMatch(/^cannot load schema 1: TLS to the registry failed \(\w+\)$/);
  });

  test.each([
    [404, "", "the registry does not have it (HTTP 404)"],
    [401, "secret", "the registry requires valid credentials (HTTP 401)"],
    [500, "", "the registry responded with an error (HTTP 500)"],
    [307, "", "the registry responded with a redirect, which is not followed (HTTP 307)"],
    [200, "<html>", "the registry's response is not a schema; check the registry's URL"],
    [200, '{"schema":"","schemaType":"XSD"}', "its type XSD is not supported"],
    [200, '{"schema":"","references":[{"subject":"..","version":1}]}', 'it references the invalid subject ".."'],
  ])("responds with %i %s", async (status, body, problem) => {
    registry.route("/schemas/ids/1", (response) => response.writeHead(status, { location: "/other" }).end(body));
    expect(await outcome(1)).toBe(`cannot load schema 1: ${problem}`);
    expect(paths()).toEqual(["/schemas/ids/1?subject=t-value", ...(status === 404 ? ["/schemas/ids/1"] : [])]);
  });

  test("may lack a reference, or list too many", async () => {
    expect(await outcome(registry.add({ ...INT, references: [reference("gone")] }))).toContain(
      "the registry does not have version 1 of the referenced subject gone",
    );
    const references = Array.from({ length: 1001 }, (_, n) => reference(`s${n}`));
    expect(await outcome(registry.add({ ...INT, references }))).toContain("it has more than 1000 references");
  });

  test("is disconnected during an endless response", async () => {
    const closed = Promise.withResolvers<void>();
    registry.route("/schemas/ids/1", (response) => {
      const write = (): void => void response.write(Buffer.alloc(1024 * 1024));
      response.on("drain", write).on("close", closed.resolve);
      write();
    });
    expect(await outcome(1)).toBe("cannot load schema 1: it is larger than 4 MiB, including its references");
    await closed.promise;
  });

  test("may be down", async () => {
    await registry.close();
    expect(await outcome(1)).toBe("cannot load schema 1: the registry is unreachable (ECONNREFUSED)");
  });

  test("is asked again for a missing schema after 10 s", async () => {
    expect(await outcome(1)).toContain("HTTP 404");
    registry.add(INT);
    expect(await outcome(1)).toContain("HTTP 404");
    await clock.advance(10_000);
    expect(await outcome(1)).toBe("1");
  });

  test("that hangs delays one record, and cached schemas keep working", async () => {
    const known = registry.add(INT);
    await outcome(known);
    registry.route("/schemas/ids/8", () => void clock.advance(5000));
    const timeout = "cannot load schema 8: the registry did not respond in 5 s";
    expect(await outcome(8)).toBe(timeout);
    await clock.advance(20_000);
    expect(await outcome(8)).toBe(timeout);
    expect(await outcome(9)).toBe(`schema 9 was not requested after repeated failures; the last one: ${timeout}`);
    expect(await outcome(known)).toBe("1");
    expect(paths()).toHaveLength(2);
    await clock.advance(20_000);
    expect(await outcome(registry.add(INT))).toBe("1");
  });

  test("gets few requests for keys with many unknown ids, and still serves the values", async () => {
    for (let id = 100; id < 10_000; id++) await decoder.decode({ ...recordOf(null), key: withSchemaId(id, []) }, "key");
    expect(paths()).toHaveLength(40);
    expect(await outcome(registry.add(INT))).toBe("1");
  });
});
