import { expect, test } from "@jest/globals";
import type { ClusterEvent } from "./cluster-events.ts";
import { EventHistory, eventBytes } from "./event-history.ts";

const event = (controllerEpoch: number, atMs: number, partitionCount = 1): ClusterEvent => ({
  ...{ controllerEpoch, atMs, cause: "topic-created", brokers: [], isClusterWide: false, isPartial: false },
  changes: [{ topic: "t", effect: "created", partitions: Array.from({ length: partitionCount }, (_, at) => at) }],
});

function historyOf(events: readonly ClusterEvent[], keptBytes = 1e6): EventHistory {
  const history = new EventHistory(keptBytes);
  for (const one of events) history.add(one);
  return history;
}

test("events follow a position even if the next controller's clock is behind", () => {
  const events = [event(1, 100), event(1, 200), event(2, 50)];
  const history = historyOf(events);
  expect(history.after(null)).toEqual(events);
  expect(history.after({ controllerEpoch: 1, atMs: 150 })).toEqual(events.slice(1));
  expect(history.after({ controllerEpoch: 1, atMs: 200 })).toEqual(events.slice(2));
  expect(history.after({ controllerEpoch: 2, atMs: 50 })).toEqual([]);
});

test("repeated events are kept once", () => {
  const events = [event(1, 100), event(1, 200), event(1, 300)];
  expect(historyOf([...events.slice(0, 2), ...events]).after(null)).toEqual(events);
});

test("the oldest events are dropped by size, and the newest is always kept", () => {
  const small = Array.from({ length: 10 }, (_, at) => event(1, at));
  const history = historyOf(small, 3 * eventBytes(small[0]!));
  expect(history.after(null)).toEqual(small.slice(-3));
  history.add(event(1, 10, 1000));
  expect(history.after(null).map(({ atMs }) => atMs)).toEqual([10]);
});
