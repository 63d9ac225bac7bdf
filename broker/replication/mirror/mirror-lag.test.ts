import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { MirrorLag } from "./mirror-lag.ts";

function setUp() {
  const clock = new FakeClock();
  const lag = new MirrorLag(clock);
  const heartbeat = (highWatermark: number, logStart = 0): void =>
    lag.onHeartbeat({ sourceLogStart: offset(logStart), sourceHighWatermark: offset(highWatermark) }, offset(0));
  return { clock, heartbeat, at: (committed: number) => lag.report(offset(committed)) };
}

test("without a heartbeat the lag is unknown, and the heartbeat's age counts from the start", async () => {
  const { clock, at } = setUp();
  await clock.advance(500);
  expect(at(3)).toEqual({ sourceHighWatermark: -1, lagRecords: -1, lagMs: -1, heartbeatAgeMs: 500 });
});

test("the lag is the age of the first heartbeat that the log has not caught up with", async () => {
  const { clock, heartbeat, at } = setUp();
  for (const highWatermark of [10, 10, 20]) {
    heartbeat(highWatermark, 4);
    await clock.advance(1000);
  }
  expect([at(0), at(10), at(20)]).toMatchObject([
    { lagRecords: 16, lagMs: 3000 },
    { lagRecords: 10, lagMs: 1000 },
    { lagRecords: 0, lagMs: 0, heartbeatAgeMs: 1000 },
  ]);
});

test("after many heartbeats the lag is close, and never understated", async () => {
  const { clock, heartbeat, at } = setUp();
  for (let second = 1; second <= 300; second++) {
    heartbeat(second);
    await clock.advance(1000);
  }
  for (const committed of [0, 100, 299]) {
    const excessMs = at(committed).lagMs - (300 - committed) * 1000;
    expect([excessMs >= 0, excessMs <= 20_000]).toEqual([true, true]);
  }
});
