/* The texts that the records tab writes for other programs: CEL for the server, and commands for a shell. */
import { execFileSync } from "node:child_process";
import { expect, test } from "@jest/globals";
import { recordOfJson } from "../../cli/produce/json-record.ts";
import { jsonTree } from "../../console/api/json-tree.ts";
import { celFilter } from "../../client/filters/cel-filter.ts";
import { PLAIN } from "../../client/filters/filter.ts";
import { celLiteral, celPath, narrowed } from "../../console/web/pages/records/cel-text.ts";
import { exportCommand, produceCommand } from "../../console/web/pages/records/commands.ts";
import { partitionsOf, positionOf, viewOf } from "../../console/web/pages/records/view.ts";

const AWKWARD = `it's "$(exit 1)" \`x\` \\n\n\u0007😀`;

test("a click on any field gives a filter that matches its record", () => {
  const numbers = '"max":9223372036854775807,"min":-9223372036854775808,"u":18446744073709551615,"f":1.50,"e":1E+30';
  const awkward = JSON.stringify(AWKWARD);
  const json = `{${numbers},"huge":1${"0".repeat(30)},"in":null,"a-b":true,${awkward}:${awkward}}`;
  const record = { topic: "t", partition: 0, offset: 0n, timestampMs: 0n, key: null, headers: [] };
  for (const { name, node } of jsonTree(json)!.children) {
    const source = `${celPath(["value", 0, name])} == ${celLiteral(node)}`;
    const verdict = celFilter(source).test({ ...record, value: Buffer.from(`[${json}]`) }, PLAIN);
    expect([source, verdict]).toEqual([source, true]);
  }
});

test("a condition narrows a CEL filter, and replaces a text", () => {
  expect(narrowed({ kind: "cel", source: "a || b" }, "c")).toBe("(a || b) && c");
  expect(narrowed({ kind: "text", source: "a" }, "c")).toBe("c");
});

test("a shell passes the record of the produce form to the command unchanged", () => {
  const headers = [
    { name: AWKWARD, value: "1" },
    { name: AWKWARD, value: "2" },
  ];
  const [key, value] = [{ encoding: "hex", text: "00 ff" } as const, { encoding: "utf8", text: AWKWARD } as const];
  const command = produceCommand({ topic: "t", partition: 2, key, value, headers }, []);
  const [words, line] = String(execFileSync("sh", ["-c", `tidemark() { echo "$@"; cat; }; ${command}`])).split("\n");
  expect(words).toBe("produce t --format json --key-encoding hex");
  expect(recordOfJson(Buffer.from(line!), { key: "hex", value: "utf8" })).toEqual({
    key: Buffer.of(0, 255),
    value: Buffer.from(AWKWARD),
    headers: headers.map((header) => [Buffer.from(header.name), Buffer.from(header.value)]),
    partition: 2,
    timestampMs: null,
  });
});

test("an export has an equivalent command unless it selects several partitions", () => {
  const commandOf = (search: string): string | null => {
    const view = viewOf("t", (name) => new URLSearchParams(search).get(name));
    return exportCommand(view, []);
  };
  expect(commandOf("")).toBe("tidemark consume t --format json > 't.jsonl'");
  expect(commandOf("q=a b")).toContain(" --search 'a b' ");
  expect(commandOf("cel=1&q=offset > 1")).toContain(" --filter 'offset > 1' ");
  expect(commandOf("start=since&at=9000000000000000")).toContain(" --from-time 9999-12-31T00:00:00.000Z ");
  expect(commandOf("partitions=0,1")).toBeNull();
});

test("malformed parameters count as absent", () => {
  const parameters = new URLSearchParams("start=x&at=-1&partitions=3-1&columns=[[1],{}");
  expect(viewOf("t", (name) => parameters.get(name))).toEqual(viewOf("t", () => null));
  expect(["1", "1:", "a:1", "1:2:3", "0:9007199254740993"].map(positionOf)).toEqual([null, null, null, null, null]);
  expect(partitionsOf("7, 0 2-4,3")).toEqual([0, 2, 3, 4, 7]);
  expect(partitionsOf("0-4000000000")).toBeNull();
});
