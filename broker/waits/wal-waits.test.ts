import { expect, test } from "@jest/globals";
import { Metrics } from "#base/metrics.ts";
import { addWalMetrics } from "../http/wal-metrics.ts";
import { SMALL_WAL, WalDirectory } from "../log-manager/testing/wal-directory.ts";

const started = async () => await (await new WalDirectory().start()).useWal();

/** The disk wait that a heartbeat would report while the disk stalls at the first step that matches. */
async function waitMsDuring(directory: WalDirectory, pattern: RegExp, work: () => Promise<unknown>): Promise<number> {
  const { disk, clock, store } = directory;
  const stall = Promise.withResolvers<void>();
  disk.onStep = (step) => {
    if (pattern.test(step)) disk.stall = stall.promise;
  };
  store.diskWaits.takeWaitMs(clock.monotonic());
  let isDone = false;
  const working = work().then(() => (isDone = true));
  await directory.until(() => disk.stall !== null);
  await clock.advance(1000);
  expect(isDone).toBe(false);
  const waitMs = store.diskWaits.takeWaitMs(clock.monotonic());
  stall.resolve();
  await directory.run(working);
  return waitMs;
}

test("a slow commit of the write-ahead log is a disk wait", async () => {
  const directory = await started();
  const waitMs = await waitMsDuring(directory, /^write write-ahead/, () => directory.append(0, "slow"));
  expect(waitMs).toBeGreaterThan(900);
});

test("a slow fsync of a segment whose records the write-ahead log has is not a disk wait", async () => {
  const directory = await started();
  const { disk, clock, store } = directory;
  const stall = Promise.withResolvers<void>();
  disk.stall = stall.promise;
  store.diskWaits.takeWaitMs(clock.monotonic());
  const log = directory.logs[0]!;
  const flushed = log.flush();
  await clock.advance(1000);
  expect([log.syncedEnd < log.logEnd, store.diskWaits.takeWaitMs(clock.monotonic())]).toEqual([true, 0]);
  stall.resolve();
  await directory.run(flushed);
});

test("metrics show the commits and the fill level", async () => {
  const directory = await new WalDirectory().start();
  const { wal } = directory.store;
  const metrics = new Metrics();
  directory.onCommitted = addWalMetrics(metrics, wal);
  const read = () =>
    Object.fromEntries(metrics.read().flatMap(({ samples }) => Array.from(samples, (one) => [one.name, one.value])));
  expect(new Set(Object.values(read()))).toEqual(new Set([0]));
  await directory.useWal();
  const shown = read();
  expect(shown).toMatchObject({
    tidemark_wal_size_bytes: SMALL_WAL.ringBytesMax,
    tidemark_wal_fill_ratio: wal.usage!.fill,
    tidemark_wal_written_bytes_total: 4096 * shown["tidemark_wal_commit_duration_seconds_count"]!,
  });
  expect(shown["tidemark_wal_commit_duration_seconds_count"]).toBeGreaterThan(0);
});
