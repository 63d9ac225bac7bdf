import { expect, test } from "@jest/globals";
import { decoded } from "../testing/decoded.ts";
import { compileAvro } from "./avro-decoder.ts";

/** A schema, what the AvroSerializer of confluent-kafka 2.16.2 for Python writes after the schema id, and the value. */
const WRITTEN: [unknown, string, string][] = [
  ["boolean", "01", "true"],
  ["int", "05", "-3"],
  ["long", "80808080808080808001", "4611686018427387904"],
  ["float", "0000c03f", "1.5"],
  ["double", "9a9999999999b93f", "0.1"],
  ["string", "04c385", '"Å"'],
  ["bytes", "02ff", '"Av8="'],
  [{ type: "bytes", "connect.name": "x" }, "02ff", '"Av8="'],
  [{ type: "bytes", logicalType: "decimal", precision: 4, scale: 2 }, "0201", "5.13"],
  [{ type: "bytes", logicalType: "big-decimal" }, "0404e204", "12.50"],
  [["null", "bytes"], "0202ff", '"/w=="'],
  [["null", { type: "bytes", logicalType: "decimal", precision: 4, scale: 2 }], "02040201", "5.13"],
  [{ type: "array", items: "bytes" }, "0202ff00", '["/w=="]'],
  [{ type: "map", values: "int" }, "0202610200", '{"a":1}'],
  [{ type: "enum", name: "E", symbols: ["A", "B"] }, "02", '"B"'],
  [{ type: "fixed", name: "F", size: 1 }, "ff", '"/w=="'],
  [{ type: "fixed", logicalType: "decimal", name: "F", size: 2, precision: 4, scale: 2 }, "0201", "5.13"],
  [
    { type: "fixed", logicalType: "uuid", name: "F", size: 16 },
    "0123456789abcdef0123456789abcdef",
    '"01234567-89ab-cdef-0123-456789abcdef"',
  ],
  [
    { type: "string", logicalType: "uuid" },
    "4830313233343536372d383961622d636465662d303132332d343536373839616263646566",
    '"01234567-89ab-cdef-0123-456789abcdef"',
  ],
  [{ type: "int", logicalType: "date" }, "e2c402", '"2026-11-28"'],
  [{ type: "int", logicalType: "time-millis" }, "8ab89929", '"12:00:00.005"'],
  [{ type: "long", logicalType: "time-micros" }, "908edeeec102", '"12:00:00.005000"'],
  [{ type: "long", logicalType: "timestamp-millis" }, "8aa8b6a0c468", '"2026-11-28T12:00:00.005Z"'],
  [{ type: "long", logicalType: "timestamp-micros" }, "908ea9a89dd5b006", '"2026-11-28T12:00:00.005000Z"'],
  [{ type: "long", logicalType: "local-timestamp-millis" }, "8aa8b6a0c468", '"2026-11-28T12:00:00.005"'],
  [{ type: "long", logicalType: "local-timestamp-micros" }, "908ea9a89dd5b006", '"2026-11-28T12:00:00.005000"'],
];

test.each(WRITTEN)("a top-level %j is decoded as Confluent's serializer writes it", (schema, hex, json) => {
  expect(decoded(compileAvro([JSON.stringify(schema)]), Buffer.from(hex, "hex"))).toBe(json);
});
