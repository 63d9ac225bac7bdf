import { describe, expect, test } from "@jest/globals";
import type { BrokerEpoch, BrokerId, LeaderEpoch, Offset } from "#base/ids.ts";
import { mayJoinIsr } from "./isr-state.ts";
import { countsLogEnd, type FollowerAck, lagMs, newProgress, noteAck, noteOpen } from "./progress.ts";

const at = (value: number): Offset => value as Offset;
const view = (nowMs: number, logEnd: number) => ({ nowMs, logEnd: at(logEnd) });
const ack = (logEnd: number, other: Partial<FollowerAck> = {}): FollowerAck => ({
  leaderEpoch: 7 as LeaderEpoch,
  brokerEpoch: 40 as BrokerEpoch,
  lastEpoch: 7 as LeaderEpoch,
  logEnd: at(logEnd),
  isSynced: false,
  ...other,
});
const opened = (isInIsr: boolean) => {
  const progress = newProgress(2 as BrokerId, { ...view(1000, 100), isInIsr });
  noteOpen(progress, { brokerEpoch: 40 as BrokerEpoch, logEnd: at(50), isAligned: true });
  return progress;
};

describe("a follower's progress", () => {
  test("a member of the ISR has the full lag time to open, any other must show that it is caught up", () => {
    expect(lagMs(newProgress(2 as BrokerId, { ...view(1000, 100), isInIsr: true }), view(5000, 100))).toBe(4000);
    const outside = newProgress(2 as BrokerId, { ...view(1000, 100), isInIsr: false });
    expect(lagMs(outside, view(5000, 100))).toBe(Number.POSITIVE_INFINITY);
  });

  test("opening a channel gives no log end: only an ack does", () => {
    expect(opened(true).logEnd).toBeNull();
    expect(opened(true).isAligned).toBe(true);
  });

  test("whoever has all that the leader has does not lag, however long nothing is said", () => {
    const progress = opened(false);
    noteAck(progress, ack(100), view(2000, 100));
    expect(lagMs(progress, view(900_000, 100))).toBe(0);
    expect(lagMs(progress, view(900_000, 101))).toBe(898_000);
  });

  test("who never reaches the end but reaches where it was lags by the age of that", () => {
    const progress = opened(false);
    noteAck(progress, ack(100), view(2000, 200));
    expect(progress.sampleEnd).toBe(200);
    noteAck(progress, ack(200), view(3000, 300));
    expect(lagMs(progress, view(3000, 300))).toBe(1000);
    noteAck(progress, ack(250), view(9000, 400));
    expect(lagMs(progress, view(9000, 400))).toBe(7000);
  });

  test("a log end below one given before in the same epoch is lost writes, out of sync at once", () => {
    const progress = opened(true);
    expect(noteAck(progress, ack(100), view(2000, 120))).toBe("intact");
    expect(noteAck(progress, ack(99), view(2001, 120))).toBe("lostWrites");
    expect(progress.logEnd).toBe(99);
    expect(lagMs(progress, view(2001, 120))).toBe(Number.POSITIVE_INFINITY);
  });

  test("a channel opened below an acked log end means lost writes too, and voids the ack", () => {
    const progress = opened(true);
    noteAck(progress, ack(100), view(2000, 120));
    const channel = { brokerEpoch: 41 as BrokerEpoch, logEnd: at(100), isAligned: true };
    expect(noteOpen(progress, channel)).toBe("intact");
    expect(noteOpen(progress, { ...channel, logEnd: at(99) })).toBe("lostWrites");
    expect(progress.logEnd).toBeNull();
  });
});

describe("an acked log end", () => {
  const context = {
    leaderEpoch: 7 as LeaderEpoch,
    brokerEpoch: 40 as BrokerEpoch,
    isAligned: true,
    copyStart: at(10),
    logEnd: at(100),
    epochBefore: 7 as LeaderEpoch,
  };

  test("counts when everything about it is current", () => {
    expect(countsLogEnd(ack(100), context)).toBe(true);
  });

  test.each([
    ["of an older leader epoch", ack(100, { leaderEpoch: 6 as LeaderEpoch }), {}],
    ["of another process than the metadata knows", ack(100, { brokerEpoch: 39 as BrokerEpoch }), {}],
    ["on a channel whose logs diverged", ack(100), { isAligned: false }],
    ["of an empty log that must start over", ack(90, { lastEpoch: -1 as LeaderEpoch }), { isAligned: false }],
    ["beyond the leader's own log", ack(101), {}],
    ["whose last record is another one than the leader's", ack(90, { lastEpoch: 6 as LeaderEpoch }), {}],
  ])("does not count %s", (_, received, different) => {
    expect(countsLogEnd(received, { ...context, ...different })).toBe(false);
  });

  test("at or below the log start has nothing to compare, and counts for what it is", () => {
    expect(countsLogEnd(ack(10, { lastEpoch: -1 as LeaderEpoch }), context)).toBe(true);
    expect(countsLogEnd(ack(5, { lastEpoch: 1 as LeaderEpoch }), context)).toBe(true);
  });

  test("counts if retention has emptied an aligned log", () => {
    expect(countsLogEnd(ack(20, { lastEpoch: -1 as LeaderEpoch }), context)).toBe(true);
  });
});

describe("a candidate for the ISR", () => {
  const candidate = {
    logEnd: at(100),
    isAligned: true,
    isLagging: false,
    brokerEpoch: 40 as BrokerEpoch,
    brokerEpochInMetadata: 40 as BrokerEpoch,
    isFenced: false,
    isShuttingDown: false,
    hidesDeleted: true,
  };
  const leader = { highWatermark: at(90), epochStart: at(100) };

  test("may join with all that is committed and all from before the leader's epoch", () => {
    expect(mayJoinIsr(candidate, leader)).toBe(true);
  });

  test.each([
    ["at the high watermark but below the start of the leader's epoch", { logEnd: at(99) }, {}],
    ["below the high watermark", { logEnd: at(100) }, { highWatermark: at(101) }],
    ["that gave no log end", { logEnd: null }, {}],
    ["of an older process", { brokerEpoch: 39 as BrokerEpoch }, {}],
    ["that is fenced", { isFenced: true }, {}],
    ["that is shutting down", { isShuttingDown: true }, {}],
    ["that would bring back what was deleted", { hidesDeleted: false }, {}],
    ["whose stream broke", { isAligned: false }, {}],
    ["that would be removed for its lag at once", { isLagging: true }, {}],
  ])("may not join %s", (_, different, otherLeader) => {
    expect(mayJoinIsr({ ...candidate, ...different }, { ...leader, ...otherLeader })).toBe(false);
  });
});
