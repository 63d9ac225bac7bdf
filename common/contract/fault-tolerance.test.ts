import { expect, test } from "@jest/globals";
import { brokerId } from "../base/ids.ts";
import { clusterAdvice, fragileFactorOf } from "./fault-tolerance.ts";

test.each([
  { replicas: [1], removing: [], minIsr: 1, factor: 1 },
  { replicas: [1, 2], removing: [], minIsr: 1, factor: null },
  { replicas: [1, 2], removing: [], minIsr: 2, factor: 2 },
  { replicas: [1, 2, 3], removing: [], minIsr: 2, factor: null },
  { replicas: [1, 2, 3], removing: [3], minIsr: 2, factor: 2 },
])("a partition is fragile if it needs its whole target assignment: %j", ({ replicas, removing, minIsr, factor }) => {
  expect(fragileFactorOf([{ replicas: replicas.map(brokerId), removing: removing.map(brokerId), minIsr }])).toBe(
    factor,
  );
});

test("the advice names the topics, and a change that the number of brokers allows", () => {
  const fragile = [
    { topic: "strict", replicationFactor: 2 },
    { topic: "b", replicationFactor: 1 },
    { topic: "a", replicationFactor: 1 },
  ];
  expect(clusterAdvice(fragile, 2)).toEqual([
    "One failed broker would take a, b offline (1 replica). Raise the replication factor to 2.",
    "One failed broker would block writes with acks=all to strict (2 replicas, min ISR 2). Scale to 3 brokers and " +
      "raise the replication factor to 3, or set min.insync.replicas=1 and accept fewer copies.",
  ]);
});
