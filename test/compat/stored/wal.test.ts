import { readFileSync } from "node:fs";
import path from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { WalDirectory } from "../../../broker/log-manager/testing/wal-directory.ts";
import { valuesOf } from "../../../broker/storage/testing/log-fixture.ts";

const { logEnds, files } = JSON.parse(readFileSync(path.join(import.meta.dirname, "wal.json"), "utf8")) as {
  logEnds: number[];
  files: Record<string, string>;
};

const FOLDERS = ["orders-0", "orders-1"];
const segmentOf = (folder: string): string => `${folder}/00000000000000000000.log`;

async function stored(): Promise<WalDirectory> {
  const directory = new WalDirectory();
  for (const folder of FOLDERS) await directory.disk.makeFolder(folder);
  for (const [name, content] of Object.entries(files)) {
    await replaceFile(directory.disk, name, gunzipSync(Buffer.from(content, "base64")));
  }
  return directory;
}

const valuesIn = ({ disk }: WalDirectory): string[][] =>
  FOLDERS.map((folder) => valuesOf([disk.contentOf(segmentOf(folder))!]));

test("the live entries of a stored write-ahead log are replayed, and its ended entries are not", async () => {
  const directory = await stored();
  expect(valuesIn(directory).flat().join()).not.toContain("last");
  await directory.start();
  expect(valuesIn(directory).map((values) => values.at(-1))).toEqual(["last-0", "last-1"]);
  expect(valuesIn(directory).flat()).not.toContain("truncated");
  expect(directory.logs.map(({ logEnd }) => logEnd)).toEqual(logEnds);
  expect([directory.folder.unreported, await directory.walFiles()]).toEqual([[], []]);
});

test.each(["checkpoints", "checkpoints.crc"])("the stored write-ahead log is replayed without %s", async (lost) => {
  const directory = await stored();
  await directory.disk.remove(lost);
  await directory.start();
  expect(directory.logs.map(({ logEnd }) => logEnd)).toEqual(logEnds);
});
