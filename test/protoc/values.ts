/* protoc has no verdicts on compatibility, so the rules for values are compared with what it decodes. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { protobuf } from "#schemas/protobuf/language.ts";

const signed = (bits: bigint): string[] => [`${-(2n ** (bits - 1n))}`, `${2n ** (bits - 1n) - 1n}`];
const unsigned = (bits: bigint): string[] => ["1", `${2n ** bits - 1n}`];

/** Each type's extreme values, in the text format. None is a default, which a singular field would omit. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(
    [32n, 64n].flatMap((bits) => [
      ...["int", "sint", "sfixed"].map((name) => [`${name}${bits}`, signed(bits)]),
      ...["uint", "fixed"].map((name) => [`${name}${bits}`, unsigned(bits)]),
    ]),
  ),
  bool: ["true", "true"],
  Positive: ["1", "2"],
  Negative: ["-1", "-1"],
  string: ['"a"', '"b"'],
  bytes: ['"a"', '"\\377"'],
};
const ENUMS = "enum Positive { P_0 = 0; P_1 = 1; P_2 = 2; } enum Negative { N_0 = 0; N_1 = -1; }";

/** The numbers of a record's booleans and enums. */
const comparable = (text: string): string =>
  text.replaceAll("true", "1").replaceAll("P_", "").replaceAll("N_1", "-1").trim();

/** Describes each change that Confluent's rules accept, and whose verdict differs from protoc's result. */
export function compareValues({ protoc, directory }: { protoc: string; directory: string }): {
  pairs: number;
  differences: string[];
} {
  const run = (option: string, file: string, input: string | Buffer): { status: number | null; stdout: Buffer } =>
    spawnSync(protoc, [option, file], { cwd: directory, input });
  const fields = Object.entries(VALUES).flatMap(([type, values]) =>
    [type, `repeated ${type}`].map((declared) => {
      const [file, text] = [`${declared}.proto`, `syntax = "proto3"; message M { ${declared} a = 1; } ${ENUMS}`];
      writeFileSync(path.join(directory, file), text);
      const lines = values.map((value) => `a: ${value}`);
      const records = (declared === type ? lines : [lines.join("\n")]).map((record) => {
        const { status, stdout } = run("--encode=M", file, record);
        assert.equal(status, 0, `protoc cannot encode ${record} as ${declared}`);
        return { record, bytes: stdout };
      });
      return { declared, file, records, schema: protobuf.parse({ text, references: [] }) };
    }),
  );
  const result = { pairs: 0, differences: [] as string[] };
  for (const reader of fields) {
    for (const writer of fields) {
      const pair = { reader: reader.schema, writer: writer.schema, changed: "reader" } as const;
      if (protobuf.incompatibilities(pair).length > 0) continue;
      const isCompatible = protobuf.incompatibilities({ ...pair, comparesValues: true }).length === 0;
      const isKept = writer.records.every(
        ({ record, bytes }) =>
          comparable(run("--decode=M", reader.file, bytes).stdout.toString()) === comparable(record),
      );
      result.pairs++;
      if (isKept !== isCompatible)
        result.differences.push(`${reader.declared} reads ${writer.declared}: protoc keeps the values: ${isKept}`);
    }
  }
  return result;
}
