import { expect, test } from "@jest/globals";
import { FakeClock } from "./testing/fake-clock.ts";
import { RateLimiter } from "./rate-limiter.ts";

test("time pays off the debt at the current rate", async () => {
  const clock = new FakeClock();
  let rate = 1000;
  const limiter = new RateLimiter(clock, () => rate);
  expect(limiter.pollMs).toBe(0);
  limiter.charge(300);
  expect(limiter.pollMs).toBe(300);
  await clock.advance(100);
  expect(limiter.pollMs).toBe(200);
  rate = 100_000;
  expect(limiter.pollMs).toBe(2);
  await clock.advance(2);
  expect(limiter.pollMs).toBe(0);
  // Unused time is not saved.
  await clock.advance(10_000);
  limiter.charge(100_000);
  expect(limiter.pollMs).toBe(500);
});

test("at a rate of 0 the debt stays until the rate is raised", async () => {
  const clock = new FakeClock();
  let rate = 0;
  const limiter = new RateLimiter(clock, () => rate);
  expect(limiter.pollMs).toBe(0);
  limiter.charge(100);
  await clock.advance(100_000);
  expect(limiter.pollMs).toBe(500);
  rate = 1000;
  await clock.advance(100);
  expect(limiter.pollMs).toBe(0);
});

test("an unlimited rate causes no wait", () => {
  const limiter = new RateLimiter(new FakeClock(), () => Number.MAX_SAFE_INTEGER);
  limiter.charge(100_000_000);
  expect(limiter.pollMs).toBe(0);
});

test("unused time and refunds become credit only with keepsCredit", async () => {
  const clock = new FakeClock();
  const limiters = [false, true].map((keepsCredit) => new RateLimiter(clock, 1000, { keepsCredit }));
  await clock.advance(1000);
  for (const amount of [-500, 2000]) for (const limiter of limiters) limiter.charge(amount);
  expect(limiters.map(({ debtMs }) => debtMs)).toEqual([2000, 500]);
});
