import { expect, test } from "@jest/globals";
import { FetchPacer } from "./fetch-pacer.ts";

test("readers that fetch as soon as they may share the rate", () => {
  const pacer = new FetchPacer(50_000_000);
  const nextAtMs = [0, 0, 0];
  for (let fetches = 0; fetches < 500; fetches++) {
    const nowMs = Math.min(...nextAtMs);
    nextAtMs[nextAtMs.indexOf(nowMs)] = pacer.charge({ sizeBytes: 1_000_000, nowMs });
  }
  expect(Math.max(...nextAtMs)).toBe(9900);
});

test("a new reader waits only after very large responses, and quiet time earns no credit", () => {
  const pacer = new FetchPacer(50_000_000);
  pacer.charge({ sizeBytes: 4_000_000, nowMs: 0 });
  expect(pacer.opensAtMs).toBeLessThan(0);
  pacer.charge({ sizeBytes: 100_000_000, nowMs: 60_000 });
  expect(pacer.opensAtMs).toBe(60_900);
});
