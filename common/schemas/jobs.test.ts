import { expect, test } from "@jest/globals";
import type { TypedSource } from "./job-types.ts";
import { runSchemaJob } from "./jobs.ts";

const avro = (text: string): TypedSource => ({ type: "AVRO", text, references: [] });
const order = (...fields: string[]): TypedSource =>
  avro(JSON.stringify({ type: "record", name: "Order", fields: fields.map((name) => ({ name, type: "int" })) }));

function messages(schema: TypedSource, old: TypedSource[], direction: "backward" | "forward"): readonly string[] {
  const versions = old.map((one, at) => ({ version: at + 1, schema: one })).reverse();
  const [backward, forward] = [direction === "backward", direction === "forward"];
  const result = runSchemaJob({ kind: "compare", schema, versions, backward, forward });
  return result.kind === "done" ? result.value : [result.kind];
}

test("a message names the version, the field, the rule and the remedy", () => {
  expect(messages(order("id", "tax"), [order("id"), order("id", "tax")], "backward")).toEqual([
    "The new schema cannot read data of version 1 at Order.tax: the field tax was added without a default " +
      "(READER_FIELD_MISSING_DEFAULT_VALUE). To make it compatible, give the field a default or, if it was renamed, " +
      "add its old name to its aliases.",
  ]);
  expect(messages(order("id", "tax"), [order("id")], "forward")).toEqual([]);
  expect(messages(order(), [order("id")], "forward")).toEqual([
    expect.stringMatching(/^Version 1 cannot read data of the new schema at Order.id: the field id was removed/),
  ]);
});

test("another schema type is incompatible", () => {
  const json: TypedSource = { type: "JSON", text: "{}", references: [] };
  expect(messages(order(), [json], "backward")).toEqual([expect.stringContaining("SCHEMA_TYPE_CHANGED")]);
});

test("the number of messages is limited", () => {
  const fields = Array.from({ length: 100 }, (_, n) => `f${n}`);
  expect(messages(order(...fields), [order()], "backward")).toHaveLength(21);
});

test("spellings of one schema have one fingerprint", () => {
  const [short, long] = ['"int"', '{ "type": "int" }'].map((text) =>
    runSchemaJob({ kind: "canonicalize", schema: avro(text) }),
  );
  expect(short).toEqual(long);
  expect(short).toMatchObject({ kind: "done", value: { text: '"int"', violation: null } });
});

test.each([
  ["it is larger than 1 MiB", avro(`"int"${" ".repeat(1 << 20)}`)],
  ["it references more than 1000 schemas", { ...order(), references: Array(1001).fill({ name: "r", text: "" }) }],
  [
    "with its references, it is larger than 4 MiB",
    { ...order(), references: Array(4).fill({ name: "r", text: " ".repeat(1 << 20) }) },
  ],
])("a schema is invalid if %s", (problem, schema) => {
  const message = `Invalid AVRO schema: ${problem}`;
  expect(runSchemaJob({ kind: "canonicalize", schema })).toEqual({ kind: "invalid", message });
});
