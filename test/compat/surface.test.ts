import { expect, test } from "@jest/globals";
import { declarationSurface } from "./package-surface.ts";
import { takenBy } from "./schema-surface.ts";
import { complaints, differences, type Surface } from "./surface.ts";

const released: Surface = {
  facts: {
    "tidemark up": "",
    "tidemark up --port": "a value",
    "tidemark up --port default": "9092",
    "topic config retention.ms least": "≥ 0",
    "topic config retention.ms": "long",
    "Topic spec.partitions": "integer",
  },
  demands: { "Topic spec.partitions": ["a rule"] },
};
const linesOf = (facts: Surface["facts"], demands: Surface["demands"] = released.demands): string[] =>
  complaints(differences(released, { facts: { ...released.facts, ...facts }, demands }), []);

test("what is new, and a limit that is wider or gone, breaks nobody", () => {
  expect(linesOf({ "tidemark down": "", "tidemark down arguments least": "≥ 1" })).toEqual([]);
  expect(linesOf({ "topic config retention.ms least": "≥ -1" })).toEqual([]);
  expect(linesOf({ "Topic spec.partitions": "integer or string" }, {})).toEqual([]);
  const { "topic config retention.ms least": _, ...facts } = released.facts;
  expect(differences(released, { ...released, facts })).toEqual([]);
});

test("what is gone is named once, without its parts", () => {
  const facts = { "topic config retention.ms": "long", "Topic spec.partitions": "integer" };
  expect(complaints(differences(released, { facts, demands: {} }), [])).toEqual(["tidemark up is gone"]);
});

test("another default, a narrower limit and a new demand are named with what they are", () => {
  expect(linesOf({ "tidemark up --port default": "1" })).toEqual(["tidemark up --port default was 9092, is 1"]);
  expect(linesOf({ "topic config retention.ms least": "≥ 5" })).toEqual([
    "topic config retention.ms least was ≥ 0, is ≥ 5",
  ]);
  expect(linesOf({ "Topic spec.partitions maximum": "≤ 9" })).toEqual([
    "Topic spec.partitions maximum had no limit, is ≤ 9",
  ]);
  expect(linesOf({}, { "Topic spec.partitions": ["a rule", "another"] })).toEqual([
    "Topic spec.partitions now demands another",
  ]);
});

test("an intended change passes, and its entry fails once it is not so", () => {
  const change = { name: "tidemark up --port default", what: "was 9092, is 1" };
  const intended = [{ ...change, reason: "ports below 1024 are in fashion" }];
  expect(complaints([change], intended)).toEqual([]);
  expect(complaints([], intended)).toEqual([
    "tidemark up --port default was 9092, is 1: so says test/compat/intended.ts, but it is not so; take that entry out",
  ]);
});

test("a field that becomes required, or one of certain words, refuses what was taken", () => {
  const was = takenBy("Topic", { type: "object", properties: { name: { type: "string" } } });
  const properties = { name: { type: "string", enum: ["a"] } };
  const is = takenBy("Topic", { type: "object", required: ["name"], properties });
  expect(complaints(differences(was, is), [])).toEqual([
    "Topic now demands name",
    "Topic.name now demands one of certain words",
  ]);
});

test("a member of an exported type that is removed or changed, and a new required option, are breaks", () => {
  const options = (...members: string[]) =>
    declarationSurface(`export interface RunOptions {\n${members.map((one) => `  readonly ${one};\n`).join("")}}\n`);
  const was = options("brokers?: number", "file?: string");
  expect(complaints(differences(was, options("brokers?: string", "port: number", "http?: boolean")), [])).toEqual([
    "package type RunOptions.file is gone",
    "package type RunOptions.brokers was ?: number, is ?: string",
    "package type RunOptions now demands port",
  ]);
});
