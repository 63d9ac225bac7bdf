import { expect, test } from "@jest/globals";
import { FetchPacer } from "./fetch-pacer.ts";

test("readers that fetch as soon as they may share the rate", () => {
  let nowMs = 0;
  const pacer = new FetchPacer({ monotonic: () => nowMs }, 50_000_000);
  const nextAtMs = [0, 0, 0];
  for (let fetches = 0; fetches < 500; fetches++) {
    nowMs = Math.min(...nextAtMs);
    nextAtMs[nextAtMs.indexOf(nowMs)] = nowMs + pacer.charge(1_000_000);
  }
  expect(Math.max(...nextAtMs)).toBe(9900);
});

test("a new reader waits only after very large responses, and quiet time earns no credit", () => {
  let nowMs = 0;
  const pacer = new FetchPacer({ monotonic: () => nowMs }, 50_000_000);
  pacer.charge(4_000_000);
  expect(pacer.waitMs).toBe(0);
  nowMs = 60_000;
  pacer.charge(100_000_000);
  expect(pacer.waitMs).toBe(900);
});
