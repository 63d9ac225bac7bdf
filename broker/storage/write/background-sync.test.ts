import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { BackgroundSync, SYNCS_PER_ROUND_MAX, type UnsyncedLog } from "./background-sync.ts";

function withLogs(count: number, settings: { ageMsMax: number; hanging?: number }) {
  const [clock, sync] = [new FakeClock(), new BackgroundSync()];
  const synced: number[] = [];
  const logs = Array.from(
    { length: count },
    (_, id): UnsyncedLog => ({
      unsyncedBytes: 1,
      async syncWritten() {
        sync.onSyncStart(this);
        if (id === settings.hanging) await new Promise(() => undefined);
        synced.push(id);
        sync.onSyncEnd(this);
      },
    }),
  );
  for (const log of [...logs, ...logs.toReversed()]) sync.onWritten(log, clock);
  sync.start(clock, () => settings.ageMsMax);
  return { clock, synced, ageMs: () => sync.oldestAgeMs(clock.monotonic()) };
}

test("logs are synced in the order of their oldest write, within the budget", async () => {
  const { clock, synced, ageMs } = withLogs(SYNCS_PER_ROUND_MAX + 1, { ageMsMax: 1000 });
  await clock.advance(1500);
  expect([synced, ageMs()]).toEqual([Array.from({ length: SYNCS_PER_ROUND_MAX }, (_, id) => id), 1500]);
  await clock.advance(1000);
  expect(ageMs()).toBe(0);
});

test("an fsync that hangs shows in the age, and does not block other logs", async () => {
  const { clock, synced, ageMs } = withLogs(3, { ageMsMax: 30_000, hanging: 0 });
  await clock.advance(60_000);
  expect([synced, ageMs()]).toEqual([[1, 2], 60_000]);
});

test("-1 disables the sync until the setting changes", async () => {
  const settings = { ageMsMax: -1 };
  const { clock, synced, ageMs } = withLogs(1, settings);
  await clock.advance(60_000);
  expect([synced, ageMs()]).toEqual([[], 60_000]);
  settings.ageMsMax = 30_000;
  await clock.advance(1000);
  expect(synced).toEqual([0]);
});

/** The bytes that a log writes in the given second. */
type Load = (second: number) => number;

const MB = 1e6;
const steady = (count: number, bytesPerSecond: number): Load[] => Array(count).fill(() => bytesPerSecond);

/** Runs for two minutes with the default maximum age. All logs start in the same second. */
async function measured(loads: readonly Load[]) {
  const [clock, sync] = [new FakeClock(), new BackgroundSync()];
  const seconds: { bytes: number; syncs: number; ageMs: number }[] = [];
  const logs = loads.map((load) => ({
    load,
    unsyncedBytes: 0,
    async syncWritten() {
      sync.onSyncStart(this);
      seconds.at(-1)!.bytes += this.unsyncedBytes;
      seconds.at(-1)!.syncs++;
      this.unsyncedBytes = 0;
      sync.onSyncEnd(this);
    },
  }));
  sync.start(clock, () => 30_000);
  await clock.advance(1);
  for (let second = 0; second < 120; second++) {
    for (const log of logs) {
      log.unsyncedBytes += log.load(second);
      if (log.unsyncedBytes > 0) sync.onWritten(log, clock);
    }
    seconds.push({ bytes: 0, syncs: 0, ageMs: sync.oldestAgeMs(clock.monotonic() + 1000) });
    await clock.advance(1000);
  }
  return {
    bytesMax: Math.max(...seconds.map(({ bytes }) => bytes)),
    syncsMax: Math.max(...seconds.map(({ syncs }) => syncs)),
    syncsPerMinute: seconds.reduce((sum, { syncs }) => sum + syncs, 0) / 2,
    ageMsMax: Math.max(...seconds.map(({ ageMs }) => ageMs)),
  };
}

test.each<[string, Load[]]>([
  ["200 equal logs", steady(200, 0.3 * MB)],
  ["one fast log", steady(1, 60 * MB)],
  ["six fast logs", steady(6, 10 * MB)],
  ["50 logs that fill together", steady(50, 1.2 * MB)],
  ["3,000 slow logs", steady(3000, 500)],
  ["fast logs among slow ones", [steady(900, 500), steady(200, 0.3 * MB), steady(6, 10 * MB), steady(900, 500)].flat()],
  ["logs that pause together", Array(200).fill((second: number) => (second % 60 < 45 ? 0.3 * MB : 0))],
])("the fsyncs of %s are spread evenly, and are few", async (_, loads) => {
  const bytesPerSecond = loads.reduce((sum, load) => sum + load(0), 0);
  // One fsync when a log is due by its age, and one for each 16 MiB.
  const neededPerSecond = loads.length / 24 + bytesPerSecond / 2 ** 24;
  const { bytesMax, syncsMax, syncsPerMinute, ageMsMax } = await measured(loads);
  expect(bytesMax).toBeLessThanOrEqual(1.5 * bytesPerSecond);
  expect(syncsMax).toBeLessThanOrEqual(2 * neededPerSecond);
  expect(syncsPerMinute).toBeLessThanOrEqual(60 * neededPerSecond);
  expect(ageMsMax).toBeLessThanOrEqual(25_000);
});

test("logs that are written once are synced once, and a lone one only when it is due", async () => {
  const once: Load = (second) => (second === 0 ? MB : 0);
  expect(await measured([once])).toMatchObject({ syncsPerMinute: 0.5, ageMsMax: 25_000 });
  expect(await measured(Array(100).fill(once))).toMatchObject({ syncsPerMinute: 50 });
});
