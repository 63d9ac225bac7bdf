import { expect, test } from "@jest/globals";
import { checkDirectoryFiles } from "../storage/directory/directory-files.ts";
import { META_NAME } from "../storage/directory/meta-properties.ts";
import { WalDirectory } from "./testing/wal-directory.ts";

/** The check of version 0.1.0. `make chaos-wal S=first-release` runs that version. */
function opensInFirstRelease({ disk }: WalDirectory): boolean {
  const lines = Buffer.from(disk.contentOf(META_NAME)!).toString().split("\n");
  return lines.some((line) => /^node\.id=\d+$/.test(line));
}

const started = async (): Promise<WalDirectory> => await (await new WalDirectory().start()).useWal();

test("version 0.1.0 cannot open a directory with live entries, which is intact for later versions", async () => {
  const directory = await started();
  directory.crash({ losesPageCache: true });
  expect([opensInFirstRelease(directory), await checkDirectoryFiles(directory.disk)]).toEqual([false, []]);
});

test("version 0.1.0 opens the directory after a replay", async () => {
  const directory = await started();
  await directory.losePower();
  expect(opensInFirstRelease(directory)).toBe(true);
});

test("version 0.1.0 opens the directory after the ring was deleted", async () => {
  const directory = await started();
  await directory.run(directory.store.wal.close());
  await directory.run(directory.checkpoint());
  expect(opensInFirstRelease(directory)).toBe(true);
});

test("version 0.1.0 cannot open the directory until the loss of entries is reported", async () => {
  const directory = await started();
  await directory.disk.remove((await directory.walFiles())[0]!);
  await directory.disk.syncFolder("");
  await directory.losePower();
  expect([directory.incomplete, opensInFirstRelease(directory)]).toEqual([[0, 1], false]);
  await directory.folder.adopt("c1");
  expect(opensInFirstRelease(directory)).toBe(true);
});

test("the repair of meta.properties keeps version 0.1.0 out", async () => {
  const directory = await started();
  await directory.disk.remove(META_NAME);
  await directory.run(directory.folder.repairFiles());
  expect(opensInFirstRelease(directory)).toBe(false);
});

test("meta.properties is not written while the ring is in use", async () => {
  const directory = await started();
  const steps = directory.recordSteps();
  for (let count = 0; count < 100; count++) await directory.append(count % 2, "three laps");
  expect(steps.filter((step) => step.includes(META_NAME))).toEqual([]);
});
