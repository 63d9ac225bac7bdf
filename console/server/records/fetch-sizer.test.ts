import { expect, test } from "@jest/globals";
import { FETCH_BYTES_MAX, FetchSizer } from "./fetch-sizer.ts";

function sizerAfter(durationMs: number): FetchSizer {
  const sizer = new FetchSizer(50_000_000);
  for (let count = 0; count < 100; count++) sizer.onResponse({ sizeBytes: 1000, durationMs });
  return sizer;
}

test("a near leader gets small fetches, also after one delayed response", () => {
  const sizer = sizerAfter(1);
  sizer.onResponse({ sizeBytes: 1000, durationMs: 30 });
  expect(sizer.maxBytes).toBe(256 * 1024);
});

test("a distant leader gets fetches that sustain the rate, up to the maximum", () => {
  expect(sizerAfter(40).maxBytes / 1e6).toBeCloseTo(2);
  expect(sizerAfter(400).maxBytes).toBe(FETCH_BYTES_MAX);
});

test("the first fetch, and one after a failure or an empty response, has room for many partitions", () => {
  const [failed, empty] = [sizerAfter(1), sizerAfter(1)];
  failed.onFailure();
  empty.onResponse({ sizeBytes: 0, durationMs: 1 });
  for (const sizer of [new FetchSizer(1), failed, empty]) expect(sizer.maxBytes).toBe(FETCH_BYTES_MAX);
});
