import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { BackgroundSync, SYNCS_PER_ROUND_MAX, type UnsyncedLog } from "./background-sync.ts";

function withLogs(count: number, settings: { ageMsMax: number; hanging?: number }) {
  const [clock, sync] = [new FakeClock(), new BackgroundSync()];
  const synced: number[] = [];
  const logs = Array.from(
    { length: count },
    (_, id): UnsyncedLog => ({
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
