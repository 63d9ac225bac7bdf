import { beforeEach, expect, test } from "@jest/globals";
import { NO_DEGRADED_BROKERS } from "#contract/degraded-brokers.ts";
import type { ClusterEvent } from "#contract/cluster-events.ts";
import { observedEvents } from "./observed-changes.ts";
import { type Placement, topicMetadata, trackedTopic } from "./testing/topics.ts";
import { TimelineLog } from "./timeline-log.ts";
import { brokerStates } from "./tracked-brokers.ts";
import type { TrackedTopic } from "./tracked-topic.ts";

let log: TimelineLog;
let orders: TrackedTopic;
let nowMs: number;
let before: ReturnType<typeof topology>;

function topology(alive: readonly number[], topics: readonly TrackedTopic[]) {
  const listed = alive.map((id) => ({ id, host: "broker", port: id, rack: null, isAlive: true }));
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  const brokers = brokerStates([], {
    listed,
    unreachable: new Set(),
    degraded: NO_DEGRADED_BROKERS,
    topics: byName,
    sinceMs: () => null,
  });
  return { brokers, topics: topics.map((topic) => topic.state()) };
}

beforeEach(() => {
  [log, orders, nowMs] = [new TimelineLog(), trackedTopic("orders", [{}, { leader: 2 }]), 0];
  orders.minIsr = 2;
  before = topology([0, 1, 2], [orders]);
});

/** Observes the next poll, and returns the newest entry. */
function poll(placements: readonly Placement[], { alive = [0, 1, 2], topics = [orders] } = {}) {
  orders.applyMetadata(topicMetadata(placements));
  const after = topology(alive, topics);
  log.addObserved(observedEvents(before, after, (nowMs += 1000)));
  before = after;
  return log.entries[0];
}

const reported = (atMs: number, clusterId = "c") => {
  const event: ClusterEvent = {
    controllerEpoch: 1,
    atMs,
    cause: "session-timeout",
    brokers: [2],
    isClusterWide: true,
    isPartial: false,
    changes: [],
  };
  return { events: [event], cursor: { clusterId, controllerEpoch: 1, atMs } };
};

test("everything that a lost broker changed is one entry, without a cause", () => {
  expect(poll([{ isr: [0, 1] }, { isr: [0, 1] }], { alive: [0, 1] })).toMatchObject({
    kind: "broker",
    severity: "warning",
    cause: null,
    effect: "Broker 2 left the cluster; orders-1 elected a new leader; 2 partitions of orders lost an in-sync replica",
    partitions: [{ topic: "orders", partitions: [0, 1] }],
  });
  expect(poll([{ isr: [0, 1] }, { isr: [0, 1] }])?.effect).toBe("Broker 2 joined the cluster");
  expect(log.entries).toHaveLength(2);
});

test("ISR changes of consecutive polls are merged, and a fall below min ISR is an error", () => {
  expect(poll([{ isr: [0, 1] }, { leader: 2 }])).toMatchObject({ kind: "isr", severity: "warning" });
  expect(poll([{ isr: [0, 1] }, { isr: [2] }])).toMatchObject({
    severity: "error",
    effect: "orders-1 is below min.insync.replicas; 2 partitions of orders lost an in-sync replica",
  });
  expect(log.entries).toHaveLength(1);
});

test("a reassignment is not a loss of in-sync replicas", () => {
  poll([{ replicas: [0, 1, 3, 2], isr: [0, 1, 2] }, { leader: 2 }]);
  expect(poll([{ replicas: [0, 1, 3] }, { leader: 2 }])).toMatchObject({
    kind: "reassignment",
    severity: "info",
    effect: "orders-0 gained an in-sync replica; orders-0 started a reassignment; orders-0 completed a reassignment",
  });
});

test("created, grown and deleted topics are listed, and an unchanged poll is not", () => {
  expect(poll([{}, { leader: 2 }])).toBeUndefined();
  poll([{}, { leader: 2 }, {}], { topics: [orders, trackedTopic("new")] });
  poll([{}, { leader: 2 }, {}]);
  const effects = log.entries.map(({ effect }) => effect);
  expect(effects.toSorted()).toEqual(["new was created", "new was deleted", "orders-2 was created"]);
});

test("a reported event replaces its observation, and dates the loss of its broker", () => {
  poll([{ isr: [0, 1] }, { isr: [0, 1] }], { alive: [0, 1] });
  log.addReported(reported(900));
  expect(log.entries.map(({ cause }) => cause)).toEqual([expect.stringContaining("session timeout")]);
  expect([log.downAtMs(2), log.downAtMs(1)]).toEqual([900, null]);
});

test("the timeline keeps its newest hundred entries, and none of a cluster that was replaced", () => {
  for (let minute = 1; minute <= 150; minute++) log.addReported(reported(minute * 60_000));
  expect([log.entries.length, log.entries.at(-1)?.atMs]).toEqual([100, 51 * 60_000]);
  log.addReported(reported(5, "other"));
  expect(log.entries.map(({ atMs }) => atMs)).toEqual([5]);
});

test("a topic that disappears without an event makes the next page replace the timeline", () => {
  const { events, cursor } = reported(900);
  log.addReported({ events, cursor });
  const deletion = { ...events[0]!, changes: [{ topic: "orders", effect: "deleted", partitions: [0] }] } as const;
  log.checkVisibility([[orders], []], [deletion]);
  expect(log.cursor).toEqual(cursor);
  log.checkVisibility([[orders], []], []);
  expect([log.cursor, log.entries.length]).toEqual([null, 1]);
  log.addReported({ events: [], cursor: null });
  expect(log.entries).toEqual([]);
});
