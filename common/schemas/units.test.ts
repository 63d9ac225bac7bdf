import { describe, expect, test } from "@jest/globals";
import type { SchemaType } from "../contract/registry.ts";
import { runSchemaJob } from "./jobs.ts";

function messages(type: SchemaType, [old, next]: readonly unknown[], direction = "backward"): readonly string[] {
  const [before, schema] = [old, next].map((json) => ({ type, text: JSON.stringify(json), references: [] }));
  const [backward, forward] = [direction === "backward", direction === "forward"];
  const versions = [{ version: 1, schema: before! }];
  const result = runSchemaJob({ kind: "compare", schema: schema!, versions, backward, forward, valuesVersion: 1 });
  return result.kind === "done" ? result.value : [result.message];
}

const CHANGED = [expect.stringContaining("(UNIT_CHANGED)")];
const DECIMAL = "org.apache.kafka.connect.data.Decimal";

describe("Avro", () => {
  const logical = (type: string, logicalType: string): object => ({ type, logicalType });
  const decimal = (scale?: number, more: object = {}): object => ({
    ...logical("bytes", "decimal"),
    precision: 10,
    scale,
    ...more,
  });
  const connectDecimal = (scale: string): object => ({
    type: "bytes",
    "connect.name": DECIMAL,
    "connect.parameters": { scale },
  });
  const debezium = (name: string, type = "long"): object => ({ type, "connect.name": `io.debezium.time.${name}` });
  const record = (type: unknown, name = "Payment"): object => ({
    type: "record",
    name,
    fields: [{ name: "amount", type }],
  });
  const fixed = { type: "fixed", name: "F", size: 8 };
  const millis = logical("long", "timestamp-millis");

  test.each<[unknown, unknown]>([
    [decimal(), decimal(2)],
    [decimal(2, fixed), decimal(4, fixed)],
    [decimal(2), logical("bytes", "big-decimal")],
    ["string", ["null", decimal(2)]],
    [decimal(2), "string"],
    [
      ["null", decimal(2)],
      ["null", "string", decimal(4)],
    ],
    [
      { type: "map", values: decimal(2) },
      { type: "map", values: decimal(4) },
    ],
    [record(decimal(2), "a.R"), [record(decimal(4), "a.R"), record(decimal(2), "b.R")]],
    [millis, logical("long", "timestamp-micros")],
    [logical("int", "date"), millis],
    [logical("int", "time-millis"), ["null", logical("long", "time-micros")]],
    [connectDecimal("2"), connectDecimal("4")],
    [connectDecimal("2"), decimal(4)],
    [debezium("Timestamp"), debezium("MicroTimestamp")],
    [debezium("Time", "int"), debezium("MicroTime")],
    [debezium("MicroTimestamp"), millis],
  ])("%j must not become %j", (...versions) => expect(messages("AVRO", versions)).toEqual(CHANGED));

  test.each<[unknown, unknown]>([
    [decimal(2), ["null", "string", decimal(2, { precision: 20 })]],
    [decimal(), decimal(0)],
    ["long", millis],
    [millis, "long"],
    ["string", "bytes"],
    ["string", logical("string", "uuid")],
    [millis, logical("long", "local-timestamp-millis")],
    [logical("int", "date"), [millis, logical("int", "date")]],
    [connectDecimal("2"), decimal(2)],
    [debezium("Timestamp"), millis],
  ])("%j may become %j", (...versions) => expect(messages("AVRO", versions)).toEqual([]));

  test.each(["backward", "forward"])("the %s message names the field and the old scale", (direction) => {
    expect(messages("AVRO", [record(decimal(2)), record(decimal(4))], direction)).toEqual([
      expect.stringMatching(/at Payment.amount: .* keep it a decimal with the scale 2, and/),
    ]);
  });
});

describe("JSON Schema of Kafka Connect", () => {
  const decimal = (scale: string, type = "number"): object => ({
    type,
    title: DECIMAL,
    "connect.type": "bytes",
    "connect.parameters": { scale },
  });
  const time = (name: string): object => ({ type: "integer", title: `io.debezium.time.${name}` });
  const optional = (schema: object): object => ({
    type: "object",
    properties: { a: { oneOf: [{ type: "null" }, schema] } },
  });

  test.each([
    [decimal("2"), decimal("4")],
    [decimal("2", "string"), decimal("4")],
    [optional(time("Timestamp")), optional(time("MicroTimestamp"))],
  ])("%j must not become %j", (...versions) => expect(messages("JSON", versions)).toEqual(CHANGED));

  test.each([
    [decimal("2", "string"), decimal("2")],
    [{ type: "integer", title: "Time" }, time("Timestamp")],
  ])("%j may become %j", (...versions) => expect(messages("JSON", versions)).toEqual([]));
});
