import { expect, test } from "@jest/globals";
import { CANARY_NAME } from "../storage/directory/decide/judgement.ts";
import { SMALL_WAL, WalDirectory } from "./testing/wal-directory.ts";

const started = async (): Promise<WalDirectory> => await (await new WalDirectory().start()).useWal();

test("a close during the creation of a ring leaves no file, and no later write creates one", async () => {
  const directory = await new WalDirectory().start();
  const { wal } = directory.store;
  wal.onDirectWrite(1, SMALL_WAL.busyLogsMin);
  await directory.run(wal.close());
  for (let count = 0; count < 5; count++) await directory.append(0, "synced in its segment");
  expect([wal.usage, await directory.walFiles()]).toEqual([null, []]);
});

test("a second close also waits for the deletion of the ring", async () => {
  const directory = await started();
  void directory.store.wal.close();
  await directory.run(directory.store.wal.close());
  expect(await directory.walFiles()).toEqual([]);
});

test("a closed write-ahead log cannot be started", async () => {
  const directory = await started();
  const { wal } = directory.store;
  await directory.run(wal.close());
  expect(() => wal.start({ isEnabled: () => true, onBug: () => undefined })).toThrow("starts once");
});

test("a ring is not replayed after a version without write-ahead logs has used the directory", async () => {
  const directory = await started();
  const syncedEnds = directory.logs.map(({ syncedEnd }) => syncedEnd);
  await directory.disk.remove(CANARY_NAME);
  await directory.disk.syncFolder("");
  await directory.losePower();
  expect([directory.logs.map(({ logEnd }) => logEnd), await directory.walFiles()]).toEqual([syncedEnds, []]);
});
