import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { WalDirectory } from "../../../broker/log-manager/testing/wal-directory.ts";

test("a stored tear, in the checkpoint and in the marker of its log, is still a tear", async () => {
  const files = JSON.parse(readFileSync(path.join(import.meta.dirname, "torn.json"), "utf8")) as Record<string, string>;
  const directory = new WalDirectory();
  await directory.disk.makeFolder("orders-0");
  for (const [name, content] of Object.entries(files)) {
    await replaceFile(directory.disk, name, Buffer.from(content, "base64"));
  }
  await directory.start({ partitions: 1 });
  expect([directory.recovered[0]!.isDamaged, directory.incomplete, directory.torn]).toEqual([true, [0], [0]]);
});
