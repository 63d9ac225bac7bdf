import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { referenceIn, schemaIn } from "./schema-file.ts";

const directory = mkdtempSync(path.join(tmpdir(), "tidemark-schemas-"));
afterAll(() => rmSync(directory, { recursive: true }));

function fileWith(name: string, content: string | Buffer): string {
  writeFileSync(path.join(directory, name), content);
  return path.join(directory, name);
}

test("a file with a byte order mark, CRLF or UTF-16 has the text of a clean one", async () => {
  const clean = 'syntax = "proto3";\n// Größe\nmessage A {}\n';
  const saved = `\ufeff${clean.replaceAll("\n", "\r\n")}`;
  for (const bytes of [Buffer.from(saved), Buffer.from(saved, "utf16le"), Buffer.from(saved, "utf16le").swap16()]) {
    expect(await schemaIn(fileWith("A.PROTO", bytes), undefined)).toEqual({ schema: clean, schemaType: "PROTOBUF" });
  }
});

test("--type overrides the extension", async () => {
  expect(await schemaIn(fileWith("a.json", '{"type":"record"}'), "avro")).toMatchObject({ schemaType: "AVRO" });
});

test.each([
  ["a.txt", "{}", "the schema type is unknown; add --type"],
  ["a.avsc", " \n", "is empty"],
  ["a.avsc", Buffer.from('"Größe"', "latin1"), "is not valid UTF-8"],
  ["a.avsc", Buffer.from('"int"', "utf16le"), "is not valid UTF-8"],
  ["a.json", '{"type":"record"}', "is an Avro schema, but .json means JSON Schema; add --type avro"],
  ["a.json", '{"schemaType":"JSON","schema":"{}"}', /wraps one in "schema"; .* --type json$/],
  ["a.json", '{"subject":"a","id":1,"schema":"\\"int\\"","references":[]}', /wraps one .* --type avro$/],
  ["a.avsc", '{"schema":"\\"int\\""}', "wraps one"],
  ["a.proto", '{"schemaType":"PROTOBUF","schema":"message A {}"}', "--type protobuf"],
  ["a.json", '{"schema":{"type":"object"},"payload":{}}', "wraps one"],
  ["a.json", '{"id":1,"title":"A book","author":{"name":"A"}}', "has no keyword of JSON Schema"],
])("an unusable file is rejected: %s %#", async (name, content, message) => {
  await expect(schemaIn(fileWith(name, content), undefined)).rejects.toThrow(message);
});

test.each([
  "{}",
  "true",
  '{"title":"Anything","$comment":""}',
  '{"type":"object","schema":"v1"}',
  '{"$schema":"http://json-schema.org/draft-07/schema#","owner":"shop"}',
  '{"components":{"schemas":{"Id":{"type":"integer"}}}}',
])("%s is a JSON Schema", async (schema) => {
  expect(await schemaIn(fileWith("a.json", schema), undefined)).toEqual({ schema, schemaType: "JSON" });
});

test("a reference names a subject in any context, and by default its latest version", () => {
  expect(["a.proto=money:2", "a=:.eu:money", "a=:.eu:money:3"].map(referenceIn)).toEqual([
    { name: "a.proto", subject: "money", version: 2 },
    { name: "a", subject: ":.eu:money", version: "latest" },
    { name: "a", subject: ":.eu:money", version: 3 },
  ]);
  expect(() => referenceIn("money")).toThrow("must be NAME=SUBJECT[:VERSION]");
});
