import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { META_NAME } from "../storage/directory/meta-properties.ts";
import { WalDirectory } from "./testing/wal-directory.ts";

test("a directory with the guard of version 0.7.0 is replayed, and the guard is removed", async () => {
  const directory = await (await new WalDirectory().start()).useWal();
  const metaText = (): string => Buffer.from(directory.disk.contentOf(META_NAME)!).toString();
  const [plain, values] = [metaText(), await directory.values()];
  const guarded = `# Do not edit or restore this file.\n${plain.replace(/^node\.id=\d+/m, "$&\r")}`;
  await replaceFile(directory.disk, META_NAME, Buffer.from(guarded));
  await directory.losePower();
  expect([await directory.values(), directory.incomplete, metaText()]).toEqual([values, [], plain]);
});
