import { expect, test } from "@jest/globals";
import { deliveryOf } from "./mix.ts";

const load = { rate: 100, warmUpMs: 3000, windowMs: 5000 };
const latencies = (of: (index: number) => number): number[] => Array.from({ length: 810 }, (_, index) => of(index));

test("a system with a high but steady latency delivers the offered rate", () => {
  const late = latencies(() => 2e6);
  expect(deliveryOf([late, late], load)).toEqual({ deliveredRate: 100, p50Ms: 2000, p99Ms: 2000 });
});

test("records that arrive after the window count for the latency, but not as delivered", () => {
  const halfAsFast = latencies((index) => index * 10_000);
  expect(deliveryOf([halfAsFast], load)).toMatchObject({ deliveredRate: 50, p99Ms: 7950 });
});
