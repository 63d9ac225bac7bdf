import { expect, test } from "@jest/globals";
import { sleep } from "#base/clock.ts";
import { brokerId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { WaitMeter } from "#base/wait-meter.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { brokerRow } from "../testing/test-broker.ts";
import { WaitReporter } from "./wait-reporter.ts";

const ON_PROBATION = { demotion: { reason: "SlowDisk", waitMs: 1, peers: [], sinceMs: 0, probationMs: 1 } } as const;

function setUp(ownRow = {}) {
  const [clock, disk, diskWaits] = [new FakeClock(), new MemoryDisk(), new WaitMeter()];
  const rows = [brokerRow(1, ownRow), brokerRow(2)];
  const link = { waitMs: 0, isCut: false, probeCount: 0 };
  const post = async () => {
    link.probeCount++;
    return link.isCut ? null : { status: 200, body: {} };
  };
  const reporter = new WaitReporter(
    { clock, disk, network: { post }, logger: silent },
    {
      me: brokerId(1),
      diskWaits,
      broker: (id) => rows[id - 1],
      brokers: () => rows,
      takeLinkSamples: () => [{ peer: brokerId(2), waitMs: link.waitMs, bytes: 0 }],
      lagOf: () => ({ partitions: 0, records: 0 }),
      cpuMs: () => 0,
      clientBytes: () => 0,
      isEnabled: () => true,
      onBug: (error) => expect(error).toBeUndefined(),
    },
  );
  const reportAfter = async (durationMs: number) => {
    for (let leftMs = durationMs; ; leftMs -= 500) {
      await clock.advance(500);
      const report = reporter.report();
      if (leftMs <= 500) return report;
    }
  };
  return { clock, disk, diskWaits, link, reportAfter };
}

test("a healthy broker reports no waits, and probes nothing", async () => {
  const { disk, link, reportAfter } = setUp();
  expect(await reportAfter(5000)).toMatchObject({ peers: [], diskWaitMs: 0, pausedMs: 0 });
  expect([link.probeCount, await disk.list("")]).toEqual([0, []]);
});

test("a write is reported while it hangs, and with its whole duration when it has finished", async () => {
  const { clock, diskWaits, reportAfter } = setUp();
  void diskWaits.measure(clock, sleep(clock, 1200));
  for (const diskWaitMs of [500, 1000, 1200, 0]) expect(await reportAfter(500)).toMatchObject({ diskWaitMs });
});

test("a broker does not blame a peer for its own pause", async () => {
  const { clock, link, reportAfter } = setUp();
  await reportAfter(500);
  await clock.advance(2000);
  link.waitMs = 2500;
  expect(await reportAfter(500)).toMatchObject({ pausedMs: 2000, peers: [] });
  expect(await reportAfter(500)).toMatchObject({ pausedMs: 0, peers: [] });
});

test("after one slow ack, a cut link stays visible without traffic until it works again", async () => {
  const { link, reportAfter } = setUp();
  Object.assign(link, { waitMs: 600, isCut: true });
  await reportAfter(500);
  link.waitMs = 0;
  expect((await reportAfter(10_000)).peers).toEqual([{ broker: 2, waitMs: 10_000 }]);
  link.isCut = false;
  expect((await reportAfter(2000)).peers).toEqual([]);
});

test("an overloaded broker pauses for 3 s after each fast probe of a peer", async () => {
  const { link, reportAfter } = setUp();
  link.waitMs = 600;
  await reportAfter(12_000);
  expect(link.probeCount).toBe(4);
});

test("a slow ack during that pause starts a probe when the pause ends", async () => {
  const { link, reportAfter } = setUp();
  link.waitMs = 600;
  await reportAfter(1000);
  Object.assign(link, { waitMs: 0, isCut: true });
  expect((await reportAfter(10_000)).peers).toEqual([{ broker: 2, waitMs: 7500 }]);
});

test("a broker on probation probes its peer without that pause", async () => {
  const { link, reportAfter } = setUp(ON_PROBATION);
  await reportAfter(12_000);
  expect(link.probeCount).toBe(12);
});

test("an idle broker on probation finds its hung disk and its cut link", async () => {
  const { disk, link, reportAfter } = setUp(ON_PROBATION);
  disk.stall = new Promise(() => undefined);
  link.isCut = true;
  expect(await reportAfter(3000)).toMatchObject({ diskWaitMs: 2500, peers: [{ broker: 2, waitMs: 2000 }] });
});
