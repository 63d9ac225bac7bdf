import { expect, test } from "@jest/globals";
import { adviceFor } from "./fragile-topics.ts";

const topic = (name: string, minIsr: number | null, ...assignments: number[][]) => ({
  name,
  minIsr,
  partitions: assignments.map((replicas) => ({
    ...{ leader: 0, leaderEpoch: 0, replicas, isr: replicas },
    health: "healthy" as const,
  })),
});

test("only topics that are known to need all of their replicas get advice", () => {
  const topics = [
    topic("single", null, [0]),
    topic("strict", 2, [0, 1]),
    topic("unknown", null, [0, 1]),
    topic("growing", 2, [0, 1], [0, 1, 2]),
  ];
  expect(adviceFor(topics, 3)).toEqual([
    expect.stringContaining("take single offline"),
    expect.stringContaining("acks=all to strict ("),
  ]);
});
