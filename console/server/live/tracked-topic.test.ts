import { expect, test } from "@jest/globals";
import { type Placement, topicMetadata, trackedTopic } from "./testing/topics.ts";

test.each<[Placement, number | null, string]>([
  [{}, 2, "healthy"],
  [{ isr: [0, 1] }, 2, "under-replicated"],
  [{ isr: [0] }, 2, "under-min-isr"],
  [{ isr: [0] }, null, "under-replicated"],
  [{ replicas: [0] }, 2, "healthy"],
  [{ leader: -1, isr: [0] }, 2, "offline"],
])("a topic with the partition %j and a min ISR of %s is %s", (placement, minIsr, health) => {
  const topic = trackedTopic("t", [{}, placement]);
  topic.minIsr = minIsr;
  expect(topic.state().health).toBe(health);
});

test("a new replica is being added until it joins the ISR, and is out of sync if it leaves again", () => {
  const topic = trackedTopic("t", [{ replicas: [0] }]);
  const after = (placement: Placement) => {
    topic.applyMetadata(topicMetadata([placement]));
    const { health, adding } = topic.state().partitions[0]!;
    return [health, adding];
  };
  expect(after({ replicas: [0, 1], isr: [0] })).toEqual(["reassigning", [1]]);
  expect(after({ replicas: [0, 1], isr: [0] })).toEqual(["reassigning", [1]]);
  expect(after({ replicas: [0, 1] })).toEqual(["healthy", undefined]);
  expect(after({ replicas: [0, 1], isr: [0] })).toEqual(["under-replicated", undefined]);
});

test("equal metadata leaves the state's identity, and a change replaces only its partition", () => {
  const topic = trackedTopic("t", [{}, {}]);
  const before = topic.state();
  topic.applyMetadata(topicMetadata([{}, {}]));
  expect(topic.state()).toBe(before);
  topic.applyMetadata(topicMetadata([{}, { leader: 1 }]));
  expect(topic.state().partitions.map((one, index) => one === before.partitions[index])).toEqual([true, false]);
});

test("a rate has no spike when a partition appears, a leader returns or a log is truncated", () => {
  const topic = trackedTopic("t");
  const rateAt = (atMs: number, ...ends: (number | null)[]): number | null => {
    for (const [index, end] of ends.entries()) topic.partitions[index]!.applyEndOffset(end, atMs);
    return topic.state().recordsPerSecond;
  };
  expect(rateAt(0, 1000)).toBeNull();
  expect(rateAt(5000, 1050)).toBe(10);
  topic.applyMetadata(topicMetadata([{}, {}]));
  expect(rateAt(10_000, 1100, 9_000_000)).toBe(10);
  expect(topic.state().isRatePartial).toBe(true);
  expect(rateAt(15_000, null, null)).toBeNull();
  expect(rateAt(20_000, 1200, 9_000_000)).toBe(10);
  expect(rateAt(20_010, 1230, 9_000_000)).toBe(10);
  expect(rateAt(25_000, 1250, 7)).toBe(10);
});

test("records and size are unknown unless every partition reports them", () => {
  const topic = trackedTopic("t", [{}, {}]);
  Object.assign(topic.partitions[0]!, { startOffset: 5, endOffset: 8, sizeBytes: 100 });
  expect(topic.state()).toMatchObject({ records: null, sizeBytes: null });
  Object.assign(topic.partitions[1]!, { startOffset: 0, endOffset: 1, sizeBytes: 20 });
  expect(topic.state()).toMatchObject({ records: 4, sizeBytes: 120 });
  topic.applyMetadata(topicMetadata([{}, { leader: -1 }]));
  expect(topic.state()).toMatchObject({ records: null, sizeBytes: null });
});
