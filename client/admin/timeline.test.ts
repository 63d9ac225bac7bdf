import { expect, test } from "@jest/globals";
import type { ClusterEvent, EventCause, EventEffect, TopicChange } from "#contract/cluster-events.ts";
import { timelineOf } from "./timeline.ts";

const change = (effect: EventEffect, topic: string, ...partitions: number[]): TopicChange => ({
  effect,
  topic,
  partitions,
});

const event = (atMs: number, cause: EventCause, different: Partial<ClusterEvent> = {}): ClusterEvent => ({
  ...{ controllerEpoch: 1, atMs, cause, brokers: [2], isClusterWide: false, isPartial: false, changes: [] },
  ...different,
});

test("an event is worded with its cause and effects, and has the severity of the worst", () => {
  const changes = [change("elected", "a", 3), change("isr-shrank", "a", 3, 1), change("offline", "b", 0)];
  expect(timelineOf([event(7, "session-timeout", { brokers: [1, 2], changes })])).toEqual([
    {
      id: "1-7",
      atMs: 7,
      kind: "broker",
      severity: "error",
      cause: "Brokers 1 and 2 stopped responding: session timeout",
      effect: "b-0 went offline; a-3 elected a new leader; 2 partitions of a lost an in-sync replica",
      partitions: [
        { topic: "a", partitions: [1, 3] },
        { topic: "b", partitions: [0] },
      ],
    },
  ]);
});

test("the commits of one cause make one item, until a pause", () => {
  const caughtUp = (atMs: number, topic: string): ClusterEvent =>
    event(atMs, "follower-caught-up", { changes: [change("isr-grew", topic, 0)] });
  const created = event(2, "topic-created", { brokers: [], changes: [change("created", "c", 0, 1)] });
  const items = timelineOf([caughtUp(1, "a"), created, caughtUp(4000, "b"), caughtUp(10_000, "c")]);
  expect(items.map(({ id, effect }) => [id, effect])).toEqual([
    ["1-10000", "c-0 gained an in-sync replica"],
    ["1-2", "c was created"],
    ["1-1", "2 partitions gained an in-sync replica"],
  ]);
});

test("a broker that fails twice within seconds has two items", () => {
  const causes = ["connection-refused", "restart-after-crash", "connection-refused"] as const;
  const items = timelineOf(causes.map((cause, atMs) => event(atMs, cause, { isClusterWide: true })));
  expect(items.map(({ id }) => id)).toEqual(["1-2", "1-1", "1-0"]);
});

test("a recreated topic has three items", () => {
  const causes = ["topic-created", "topic-deleted", "topic-created"] as const;
  expect(timelineOf(causes.map((cause, atMs) => event(atMs, cause, { brokers: [] })))).toHaveLength(3);
});

test("a cause that keeps repeating gets a new item every minute", () => {
  const events = Array.from({ length: 100 }, (_, at) => event(at * 1000, "follower-lagging"));
  expect(timelineOf(events).map(({ atMs }) => atMs)).toEqual([61_000, 0]);
});

test("a large event counts all its partitions, and lists the first", () => {
  const partitions = Array.from({ length: 3000 }, (_, at) => at);
  const changes = [change("elected", "a", ...partitions), change("elected", "b", 0)];
  const [item] = timelineOf([event(1, "shutdown", { changes, isPartial: true })]);
  expect(item?.effect).toBe("3,001 partitions elected a new leader; further changes were not recorded");
  expect(item?.partitions).toEqual([{ topic: "a", partitions: partitions.slice(0, 2000) }]);
});

test("the codes of a later version are shown as they are", () => {
  const changes = [change("moved-to-tier" as EventEffect, "a", 0)];
  const [item] = timelineOf([event(1, "tiering-enabled" as EventCause, { changes })]);
  expect(item).toMatchObject({ cause: "Tiering enabled", effect: "a-0: moved to tier", severity: "info" });
});
