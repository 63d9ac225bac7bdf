import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { WalDirectory } from "./testing/wal-directory.ts";

const started = async () => await (await new WalDirectory().start()).useWal();
const endsOf = ({ logs }: WalDirectory) => logs.map(({ logEnd }) => logEnd);

test("records that only the write-ahead log has made durable survive a power loss", async () => {
  const directory = await started();
  for (const partition of [0, 1, 0]) await directory.append(partition, "acknowledged");
  const ends = endsOf(directory);
  expect(directory.logs[0]!.syncedEnd).toBeLessThan(ends[0]!);
  directory.disk.crash({ losesPageCache: true });
  await directory.start();
  expect([endsOf(directory), directory.folder.unreported, await directory.walFiles()]).toEqual([ends, [], []]);
});

test("the ring wraps many times, and every acknowledged record survives a power loss", async () => {
  const directory = await started();
  for (let count = 0; count < 100; count++) await directory.append(count % 2, "acknowledged");
  const ends = endsOf(directory);
  directory.disk.crash({ losesPageCache: true });
  await directory.start();
  expect([endsOf(directory), directory.folder.unreported]).toEqual([ends, []]);
});

test("truncated records do not return", async () => {
  const directory = await started();
  const log = directory.logs[0]!;
  const kept = log.logEnd;
  await directory.append(0, "truncated");
  await directory.run(log.truncateTo(offset(kept)));
  directory.disk.crash({ losesPageCache: true });
  await directory.start();
  expect(directory.logs[0]!.logEnd).toBe(kept);
});

test("a clean shutdown leaves no write-ahead log", async () => {
  const directory = await started();
  for (const log of directory.logs) await directory.run(log.close());
  await directory.run(directory.store.wal.close());
  expect(await directory.walFiles()).toEqual([]);
});
