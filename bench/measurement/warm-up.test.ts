import { expect, test } from "@jest/globals";
import { FULL_WARM_UP, hasSettled, needsRound } from "./warm-up.ts";

/** Kafka on two cores: thousands of records per broker CPU-second, in consecutive rounds of 30 s. */
const KAFKA = [11, 17, 18, 28, 38, 48, 51, 54, 53];

test("Kafka's series does not settle on its early plateau, nor after one flat round", () => {
  for (let count = 0; count <= KAFKA.length; count++) expect(hasSettled(KAFKA.slice(0, count))).toBe(false);
  expect(hasSettled([...KAFKA, 54])).toBe(true);
});

test("the two flat rounds must be consecutive, and the latest", () => {
  expect(hasSettled([100, 101, 120, 121])).toBe(false);
  expect(hasSettled([100, 101, 102, 120])).toBe(false);
  expect(hasSettled([100, 120, 121, 122])).toBe(true);
});

test("a gain of 5 % is not flat, and a loss is", () => {
  expect(hasSettled([100, 105, 105])).toBe(false);
  expect(hasSettled([100, 104.9, 90])).toBe(true);
});

test("rounds without work or without CPU time settle nothing", () => {
  expect(hasSettled([100, 100, 0])).toBe(false);
  expect(hasSettled([Number.POSITIVE_INFINITY, 100, 100])).toBe(false);
});

test("a Kafka with a flat start still runs for seven minutes, even when the time is up", () => {
  const rounds: number[] = [];
  const lackingMs = () => FULL_WARM_UP.kafkaMinimumMs - rounds.length * FULL_WARM_UP.roundMs;
  while (needsRound({ rounds, lackingMs: lackingMs(), hasTimeLeft: false })) rounds.push(17);
  expect(rounds).toHaveLength(14);
});

test("a rising system continues past its minimum until the time is up", () => {
  expect(needsRound({ rounds: KAFKA, lackingMs: 0, hasTimeLeft: true })).toBe(true);
  expect(needsRound({ rounds: KAFKA, lackingMs: 0, hasTimeLeft: false })).toBe(false);
  expect(needsRound({ rounds: [1, 1], lackingMs: 0, hasTimeLeft: false })).toBe(true);
  expect(needsRound({ rounds: [1, 1, 1], lackingMs: 0, hasTimeLeft: true })).toBe(false);
});
