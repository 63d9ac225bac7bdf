import { describe, expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import { below } from "#base/random.ts";
import { seededRandom } from "../../storage/testing/log-fixture.ts";
import type { Assignor, Partitions, Subscriber } from "./assignment.ts";
import { assignRanges } from "./range-assignor.ts";
import { assignUniformly } from "./uniform-assignor.ts";

const [a, b, c] = ["a", "b", "c"] as TopicId[] as [TopicId, TopicId, TopicId];

const member = (id: string, topics: readonly TopicId[], partitions: Partitions = new Map()): Subscriber => ({
  id,
  instanceId: null,
  topics: new Set(topics),
  partitions,
});

/** `a0 a1 b0` for each member. */
const told = (shares: ReadonlyMap<string, Partitions>): Record<string, string> =>
  Object.fromEntries(
    [...shares].map(([id, topics]) => {
      const names = [...topics].flatMap(([topic, partitions]) => [...partitions].map((at) => `${topic}${at}`));
      return [id, names.sort().join(" ")];
    }),
  );

/** The members with what they were given, for the next time. */
const after = (members: readonly Subscriber[], shares: ReadonlyMap<string, Partitions>): Subscriber[] =>
  members.map((one) => ({ ...one, partitions: shares.get(one.id) ?? new Map() }));

describe("ranges", () => {
  test("give a member the partitions of one number in all topics", () => {
    const members = ["m2", "m1", "m3"].map((id) => member(id, [a, b]));
    const counts = new Map([
      [a, 5],
      [b, 5],
    ]);
    expect(told(assignRanges(members, counts))).toEqual({ m1: "a0 a1 b0 b1", m2: "a2 a3 b2 b3", m3: "a4 b4" });
  });

  test("follow the instance ids of static members, and subscriptions", () => {
    const members = [
      { ...member("z", [a, b]), instanceId: "first" },
      { ...member("y", [a]), instanceId: "second" },
    ];
    const counts = new Map([
      [a, 2],
      [b, 2],
      [c, 2],
    ]);
    expect(told(assignRanges(members, counts))).toEqual({ z: "a0 b0 b1", y: "a1" });
  });
});

describe("uniform shares", () => {
  test("leave members what they have when another one comes or goes", () => {
    const counts = new Map([[a, 6]]);
    const two = [member("m1", [a]), member("m2", [a])];
    const first = assignUniformly(two, counts);
    expect(told(first)).toEqual({ m1: "a0 a1 a2", m2: "a3 a4 a5" });
    const three = [...after(two, first), member("m3", [a])];
    const second = assignUniformly(three, counts);
    expect(told(second)).toEqual({ m1: "a0 a1", m2: "a3 a4", m3: "a2 a5" });
    const left = after(three, second).slice(1);
    expect(told(assignUniformly(left, counts))).toEqual({ m2: "a0 a3 a4", m3: "a1 a2 a5" });
  });

  test("balance members with different subscriptions as far as these allow", () => {
    const members = [member("both", [a, b]), member("one", [a])];
    const counts = new Map([
      [a, 4],
      [b, 2],
    ]);
    expect(told(assignUniformly(members, counts))).toEqual({ both: "a2 b0 b1", one: "a0 a1 a3" });
  });

  test("are none without members", () => expect(assignUniformly([], new Map([[a, 3]])).size).toBe(0));
});

test.each([
  ["ranges", assignRanges],
  ["uniform shares", assignUniformly],
] as const)("%s give each partition to one member that reads its topic", (_name, assign: Assignor) => {
  const random = seededRandom(7);
  const topics = [a, b, c];
  let members: Subscriber[] = [];
  for (let round = 0; round < 300; round++) {
    const counts = new Map(topics.filter(() => random.next() < 0.9).map((topic) => [topic, 1 + below(random, 9)]));
    const areAlike = round % 2 === 0;
    if (random.next() < 0.5) members.splice(below(random, 5), 1);
    else members.push(member(`m${round}`, []));
    members = members.map((one) => {
      return { ...one, topics: new Set(areAlike ? topics : topics.filter(() => random.next() < 0.6)) };
    });
    const shares = assign(members, counts);
    const owners = new Map<string, string>();
    for (const { id, topics: read } of members) {
      for (const [topic, partitions] of shares.get(id)!) {
        expect(read.has(topic)).toBe(true);
        for (const at of partitions) {
          expect(at).toBeLessThan(counts.get(topic)!);
          expect(owners.get(`${topic}${at}`)).toBeUndefined();
          owners.set(`${topic}${at}`, id);
        }
      }
    }
    const readable = [...counts].filter(([topic]) => members.some((one) => one.topics.has(topic)));
    expect(owners.size).toBe(readable.reduce((sum, [, count]) => sum + count, 0));
    const sizes = members.map(({ id }) => [...owners.values()].filter((owner) => owner === id).length);
    if (assign === assignUniformly && areAlike && members.length > 0) {
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    }
    members = after(members, shares);
  }
});

test("a negative partition that a classic leader has assigned takes no real partition's place", () => {
  const members = [member("m1", [a], new Map([[a, new Set([-1, -2])]]))];
  expect(told(assignUniformly(members, new Map([[a, 2]])))).toEqual({ m1: "a0 a1" });
});
