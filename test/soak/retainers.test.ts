import { execFileSync } from "node:child_process";
import { expect, test } from "@jest/globals";
import { COMPILED_CODE, type HeapSnapshot, sizesByRetainer } from "./retainers.ts";

const PROGRAM = `
  const numbers = (count) => Array.from({ length: count }, (_, at) => at + 0.5);
  class Cache { #byTopic = new Map([["orders", { nested: numbers(100_000) }]]); }
  globalThis.cache = new Cache();
  globalThis.listener = ((captured) => () => captured)(numbers(200_000));
  require("node:v8").getHeapSnapshot().pipe(process.stdout);
`;

test("a heap snapshot's bytes belong to the field or variable that retains them, and code is counted apart", () => {
  const snapshot = execFileSync(process.execPath, ["-e", PROGRAM], { encoding: "utf8", maxBuffer: Infinity });
  const sizes = sizesByRetainer(JSON.parse(snapshot) as HeapSnapshot);
  const megabytesOf = (retainer: string): number => (sizes.get(retainer) ?? 0) / 1e6;
  expect(megabytesOf("Cache.#byTopic")).toBeCloseTo(0.8, 1);
  expect(megabytesOf("variable captured")).toBeCloseTo(1.6, 1);
  expect(megabytesOf(COMPILED_CODE)).toBeGreaterThan(0);
});
