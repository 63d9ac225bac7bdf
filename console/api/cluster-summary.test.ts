import { expect, test } from "@jest/globals";
import type { BrokerState, PartitionState, TopicState } from "./cluster-state.ts";
import { summaryOf } from "./cluster-summary.ts";

function summary(partitions: Partial<PartitionState>[], { down = [] as number[], minIsr = 2 as number | null } = {}) {
  const brokers = [0, 1, 2].map((id) => ({ id, isAlive: !down.includes(id) }) as BrokerState);
  const topics = partitions.map(({ health = "healthy", ...rest }) => {
    return { health, minIsr, partitions: [{ health, isr: [0, 1], ...rest }] } as unknown as TopicState;
  });
  const { tone, sentence } = summaryOf({ failure: null, brokers, topics });
  return `${tone}: ${sentence}`;
}

test("a healthy cluster is described by its partitions, or by its brokers while it has none", () => {
  expect(summary([])).toBe("good: All 3 brokers are up");
  expect(summary([{}])).toBe("good: The partition is in sync");
  expect(summary([{}, { health: "reassigning" }])).toBe(
    "good: All 2 partitions are in sync; 1 partition is being reassigned",
  );
});

test("it says that writes continue only where that is known", () => {
  const degraded = [{ health: "under-replicated" }, {}] as const;
  expect(summary([...degraded], { down: [2] })).toBe(
    "warning: Broker 2 is down; 1 partition is under-replicated; writes continue at min ISR",
  );
  expect(summary([...degraded], { minIsr: 1 })).toMatch(/writes continue$/);
  expect(summary([], { down: [2] })).toBe("warning: Broker 2 is down");
  expect(summary([...degraded], { minIsr: null })).toMatch(/writes continue where min ISR is met$/);
  expect(summaryOf({ failure: "ECONNREFUSED", brokers: [], topics: [] }).sentence).toMatch(/may or may not continue/);
});

test("it says which requests fail", () => {
  expect(summary([{ health: "offline" }, { health: "under-min-isr" }], { down: [1, 2] })).toBe(
    "bad: Brokers 1 and 2 are down; 1 partition has no leader, so reads and writes fail there; " +
      "1 partition is below min ISR, so writes with acks=all fail there",
  );
});

test("damage is trouble although every replica is in sync", () => {
  expect(summary([{ damaged: [1] }])).toBe("warning: 1 partition has a damaged replica; writes continue");
  expect(summary([{ damaged: [0, 1, 2], isUnreadable: true }])).toMatch(/^bad: .*damaged on every replica/);
});
