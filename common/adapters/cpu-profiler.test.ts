import { url } from "node:inspector";
import { expect, test } from "@jest/globals";
import { profileKeyOf, v8CpuProfiler } from "./cpu-profiler.ts";
import { tokensOf } from "./token-match.ts";

test("one profile is recorded at a time, in the format of Chrome DevTools and without an inspector port", () => {
  const profiler = v8CpuProfiler(tokensOf(() => []));
  const stop = profiler.start()!;
  expect([profiler.start(), url()]).toEqual([null, undefined]);
  const profile = JSON.parse(Buffer.from(stop()).toString());
  expect(Object.keys(profile)).toEqual(["nodes", "startTime", "endTime", "samples", "timeDeltas"]);
  expect(profiler.start()!().length).toBeGreaterThan(0);
});

test("only the key of the internal token is accepted, and no key without a token", () => {
  const profiler = v8CpuProfiler(tokensOf(() => ["token"]));
  const keys = [profileKeyOf("token"), profileKeyOf("other"), "token", ""];
  expect(keys.map((key) => profiler.accepts(key))).toEqual([true, false, false, false]);
  expect(v8CpuProfiler(tokensOf(() => [])).accepts(profileKeyOf(""))).toBe(false);
});

test("the measured slowdown is a finite factor of at least 1", () => {
  const slowdown = v8CpuProfiler(tokensOf(() => [])).measureSlowdown();
  expect(Number.isFinite(slowdown) && slowdown >= 1).toBe(true);
});
