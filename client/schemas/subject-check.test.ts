import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { SUBJECT_TIMEOUT_MS, subjectWarnings } from "./subject-check.ts";

test("the check of records without a schema id stops waiting for an unresponsive built-in registry", async () => {
  const clock = new FakeClock();
  const unresponsive = { withRetries: () => new Promise(() => {}), close() {} };
  const kafka = { clock, isAdvertised: () => true, withOptions: () => unresponsive } as unknown as KafkaClient;
  const warnings = subjectWarnings({ key: new Set(), value: new Set([null]) }, { topic: "t", kafka, external: null });
  await clock.advance(SUBJECT_TIMEOUT_MS);
  expect(await warnings).toEqual([]);
});
