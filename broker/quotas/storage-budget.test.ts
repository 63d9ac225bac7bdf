import { expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { TopicRow } from "#contract/rows.ts";
import { StatePool } from "../client-state/state-pool.ts";
import { ClientQuotas } from "./client-quotas.ts";
import { chargeBudget } from "./storage-budget.ts";

const MEBIBYTE = 1024 * 1024;

const throttledTopicOf = (madeIn: string): TopicRow => ({
  topicId: "a".repeat(32) as TopicId,
  name: "t",
  config: {},
  partitionCount: 1,
  madeIn,
  budget: { verdict: "throttled", segmentBytes: MEBIBYTE },
});

test("each tenant has its own rate while the memory for clients' quota usage is full", () => {
  const fullPool = new StatePool("quota_usage", 0, { freeBytes: () => 0, onRejected: () => undefined });
  const quotas = new ClientQuotas(new FakeClock(), () => new Map(), fullPool);
  expect(chargeBudget(quotas, throttledTopicOf("busy"), 3 * MEBIBYTE)).toBe(2000);
  expect(chargeBudget(quotas, throttledTopicOf("quiet"), 1)).toBe(0);
});
