import { describe, expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { CopyThrottle } from "./copy-throttle.ts";

const NONE = Number.MAX_SAFE_INTEGER;
const broker = (id: number): BrokerId => id as BrokerId;

interface Settings {
  leader?: number;
  follower?: number;
  moved?: Record<string, string>;
  otherLeaders?: readonly number[];
}

/** Broker 1 leads partition 0 of two topics, and broker 3 lags in both. Other brokers lead its other partitions. */
function throttleOf(of: Settings): CopyThrottle {
  const clock = new FakeClock();
  const topics = ["moved", "other"].map((name) => {
    return { topicId: name, name, config: name === "moved" ? (of.moved ?? {}) : {}, partitionCount: 1 };
  }) as unknown as TopicRow[];
  const rows = [1, ...(of.otherLeaders ?? [])].map((leader) => ({ leader, replicas: [leader, 3], isr: [leader] }));
  const view = {
    topics: () => topics,
    topic: (id: TopicId) => topics.find(({ topicId }) => topicId === id),
    partitions: () => rows as unknown as PartitionRow[],
  };
  const rates = { ofLeader: () => of.leader ?? NONE, ofFollower: () => of.follower ?? NONE };
  return new CopyThrottle({ clock, me: broker(1), view }, rates);
}

/** The wait after 100 bytes of a topic were sent to broker 3. */
function waitAfterPush(throttle: CopyThrottle, topic: string, move: Partial<PartitionRow> = {}): number {
  const copied = { topicId: topic as TopicId, partition: 0 as PartitionIndex, adding: [], ...move };
  throttle.spend(100, copied, broker(3));
  return throttle.waitMs(copied, broker(3));
}

function throttled(of: Settings): (topic: string, move?: Partial<PartitionRow>) => number {
  const throttle = throttleOf(of);
  return (topic, move) => waitAfterPush(throttle, topic, move);
}

describe("pushes to a replica that is catching up wait", () => {
  test("for the leader's rate, in all topics while no topic lists replicas", () => {
    expect(throttled({ leader: 1000 })("moved")).toBe(100);
    expect(throttled({ leader: 1000 })("other")).toBe(100);
  });

  test.each(["0:1", "0:2,0:1", "*"])("only in the topic that lists %s", (named) => {
    const waits = throttled({ leader: 1000, moved: { "leader.replication.throttled.replicas": named } });
    expect([waits("other"), waits("moved")]).toEqual([0, 100]);
  });

  test("not if the listed replicas belong to other leaders or partitions", () => {
    const waits = throttled({ leader: 1000, moved: { "leader.replication.throttled.replicas": "0:11,10:1,1:1" } });
    expect([waits("other"), waits("moved")]).toEqual([0, 0]);
  });

  test("for the follower's rate, which all its leaders share", () => {
    const moved = { "follower.replication.throttled.replicas": "0:3" };
    expect(throttled({ follower: 1000, moved })("moved")).toBe(100);
    expect(throttled({ follower: 1000, moved, otherLeaders: [2] })("moved")).toBe(200);
    expect(throttled({ follower: 1000, moved })("other")).toBe(0);
  });

  test("for nothing if no rate is set", () => {
    expect(throttled({ moved: { "leader.replication.throttled.replicas": "*" } })("moved")).toBe(0);
  });
});

const move = { adding: [broker(3)], moveThrottle: 500 };

describe("the throttle of a reassignment", () => {
  test("delays only the replicas that the reassignment adds", () => {
    const waits = throttled({});
    expect([waits("moved", move), waits("other"), waits("moved", { ...move, adding: [broker(4)] })]).toEqual([
      200, 0, 0,
    ]);
  });

  test("applies whatever the keys say, and does not raise their rates", () => {
    const moved = { "leader.replication.throttled.replicas": "*" };
    expect(throttled({ leader: 1e9, moved })("other", move)).toBe(200);
    expect(throttled({ leader: 250 })("moved", move)).toBe(400);
  });

  test("is shared with the reassignments that have the same rate", () => {
    const waits = throttled({});
    const faster = { ...move, moveThrottle: 1000 };
    expect([waits("moved", move), waits("other", move), waits("other", faster)]).toEqual([200, 400, 100]);
  });

  test("leaves no debt to a later reassignment", () => {
    const throttle = throttleOf({});
    waitAfterPush(throttle, "moved", move);
    throttle.takeDelays();
    throttle.takeDelays();
    expect(waitAfterPush(throttle, "other", move)).toBe(200);
  });

  test("does not apply to an automatic move that a controller of 0.3.0 has started afterwards", () => {
    expect(throttled({})("moved", { ...move, moveCause: "healing" })).toBe(0);
  });
});

test("a leader reports each key that has delayed a follower, once", () => {
  const throttle = throttleOf({ leader: 1e9, follower: 1000 });
  for (const topic of ["other", "moved", "other"]) waitAfterPush(throttle, topic, move);
  const key = "follower.replication.throttled.rate";
  expect(throttle.takeDelays()).toEqual([
    { key, bytesPerSecond: 1000, follower: 3, partitionCount: 2, topicId: "moved", partition: 0 },
  ]);
  expect(throttle.takeDelays()).toEqual([]);
});
