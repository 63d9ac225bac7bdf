import { expect, test } from "@jest/globals";
import { assignRoundRobin } from "./group-member.ts";

test("the leader assigns every partition to one member that subscribes to its topic", () => {
  const members = [
    { memberId: "a", topics: ["t"] },
    { memberId: "b", topics: ["t", "u"] },
    { memberId: "c", topics: ["missing"] },
  ];
  const counts = new Map(Object.entries({ t: 3, u: 2, missing: 0 }));
  expect(Object.fromEntries(assignRoundRobin(members, counts))).toEqual({
    a: [{ topic: "t", partitions: [0, 2] }],
    b: [
      { topic: "t", partitions: [1] },
      { topic: "u", partitions: [0, 1] },
    ],
    c: [],
  });
});
