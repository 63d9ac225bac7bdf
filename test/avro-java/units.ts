/* Apache Avro's verdicts ignore logical types, so the rule for units is compared with what its reader returns. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import path from "node:path";
import { promisify } from "node:util";
import { avro } from "#schemas/avro/language.ts";

const logical = (type: string, logicalType: string, more: object = {}): object => ({ type, logicalType, ...more });

const TYPES: readonly unknown[] = [
  "string",
  logical("bytes", "big-decimal"),
  ...[
    { precision: 10, scale: 2 },
    { precision: 12, scale: 2 },
    { precision: 10, scale: 4 },
  ].flatMap((digits) => [
    logical("bytes", "decimal", digits),
    logical("fixed", "decimal", { name: "F", size: 8, ...digits }),
  ]),
  logical("int", "date"),
  logical("int", "time-millis"),
  logical("long", "time-micros"),
  ...["millis", "micros", "nanos"].flatMap((unit) =>
    ["", "local-"].map((zone) => logical("long", `${zone}timestamp-${unit}`)),
  ),
];

/** Describes each pair that is compatible although Java reads another value, or incompatible although it does not. */
export async function compareUnits(
  javaArguments: readonly string[],
): Promise<{ pairs: number; differences: string[] }> {
  const texts = TYPES.flatMap((type) => [JSON.stringify(type), JSON.stringify([type])]);
  const program = path.join(import.meta.dirname, "Units.java");
  const { stdout } = await promisify(execFile)("java", [...javaArguments, program, ...texts], { timeout: 300_000 });
  const isKept = stdout.match(/^(true|false)$/gm)!.map((line) => line === "true");
  const pairs = texts.flatMap((reader) => texts.map((writer) => [reader, writer]));
  assert.equal(isKept.length, pairs.length);
  const differences = pairs.flatMap((pair, at) => {
    const [reader, writer] = pair.map((text) => avro.parse({ text, references: [] }));
    const found = avro.incompatibilities({ reader: reader!, writer: writer!, changed: "reader", comparesValues: true });
    return (found.length === 0) === isKept[at] ? [] : `${pair.join(" reads ")}: Java keeps the value: ${isKept[at]}`;
  });
  return { pairs: pairs.length, differences };
}
