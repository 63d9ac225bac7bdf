import { describe, expect, test } from "@jest/globals";
import { decodeText } from "#base/bom-decoder.ts";
import { readReassignments, reassignmentJson } from "./file.ts";

const one = { topic: "t", partition: 0, replicas: [1, 2] };
const read = (value: unknown) => readReassignments(JSON.stringify(value), "plan.json");

describe("a file of reassignments", () => {
  test("is read as Kafka's tool writes it, and is written so that it is read again", () => {
    expect(read({ version: 1, partitions: [{ ...one, log_dirs: ["any", "any"] }] })).toEqual([one]);
    expect(read(reassignmentJson([one, { ...one, partition: 1 }]))).toEqual([one, { ...one, partition: 1 }]);
    expect(read({ ...reassignmentJson([one]), moves: [{ anything: true }] })).toEqual([one]);
  });

  test("may be what `reassign plan --json` prints, also for a balanced cluster", () => {
    expect(read({ ...reassignmentJson([one]), moves: [], brokers: [{ broker: 1 }] })).toEqual([one]);
    expect(read({ ...reassignmentJson([]), moves: [], brokers: [] })).toEqual([]);
  });

  const current = JSON.stringify({ version: 1, partitions: [{ ...one, log_dirs: ["data", "any"] }] });
  const proposed = { ...one, replicas: [2, 3] };
  const generated = `Current partition replica assignment\n${current}\n
Proposed partition reassignment configuration\n${JSON.stringify(reassignmentJson([proposed]))}\n`;
  const executed = `Current partition replica assignment\n\n${current}\n
Save this to use as the --reassignment-json-file option during rollback\nSuccessfully started\n`;

  test.each(["utf8", "utf16le"] as const)(
    "may be the output of Kafka's tool, in %s with a BOM and CRLF",
    (encoding) => {
      const saved = (text: string): string =>
        decodeText(Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, encoding));
      const plans = [current, generated, executed].map((text) => readReassignments(saved(text), "plan.json"));
      expect(plans).toEqual([[one], [proposed], [one]]);
    },
  );

  test("is not the current assignment if the proposal is cut off", () => {
    const cut = generated.slice(0, generated.lastIndexOf('{"version"'));
    expect(() => readReassignments(cut, "plan.json")).toThrow("plan.json: is not valid JSON");
  });

  test.each([
    [[], "the file must be an object"],
    [{ partitions: [one] }, "version must be 1, not undefined"],
    [{ version: 2, partitions: [one] }, "version must be 1, not 2"],
    [{ version: 1 }, "partitions must be a list"],
    [{ version: 1, partitions: [one], topics: [] }, 'the file has an unknown field "topics"'],
    [{ version: 1, partitions: [one, 7] }, "partitions[1] must be an object"],
    [{ version: 1, partitions: [{ ...one, topic: "" }] }, "partitions[0].topic must be a valid topic name"],
    [{ version: 1, partitions: [{ ...one, topic: "t\u001b[2J" }] }, "partitions[0].topic must be a valid topic name"],
    [{ version: 1, partitions: [{ ...one, partition: -1 }] }, "partitions[0].partition must be a non-negative integer"],
    [{ version: 1, partitions: [{ ...one, replicas: [] }] }, "partitions[0].replicas must be a list of broker ids"],
    [{ version: 1, partitions: [{ ...one, replicas: ["1"] }] }, "partitions[0].replicas must be a list"],
    [{ version: 1, partitions: [{ ...one, replicas: [1, 1] }] }, "partitions[0].replicas lists a broker twice"],
    [{ version: 1, partitions: [{ ...one, log_dirs: ["/d", "any"] }] }, "partitions[0].log_dirs must list only"],
    [{ version: 1, partitions: [one, one] }, "t-0 is listed twice"],
  ])("is refused as %j", (value, says) => {
    expect(() => read(value)).toThrow(`plan.json: ${says}`);
  });

  test("that is not valid JSON is refused in one line", () => {
    expect(() => readReassignments("{", "plan.json")).toThrow(/^plan\.json: is not valid JSON: [^\n]+$/);
  });
});
