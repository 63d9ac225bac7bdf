import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { parseDirectory } from "../../../broker/set-aside/copy-name.ts";
import { readPage } from "../../../broker/set-aside/copy-reader.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";
import { chunksOf } from "../../../client/consumer/fetched-records.ts";

/* set-aside.json has the two directories that test/e2e/set-aside.test.ts creates, with each file in base64. */

test("the set-aside records of version 0.3.0 are readable", async () => {
  const text = readFileSync(path.join(import.meta.dirname, "set-aside.json"), "utf8");
  const disk = new MemoryDisk();
  const found: unknown[] = [];
  for (const [directory, files] of Object.entries(JSON.parse(text) as Record<string, Record<string, string>>)) {
    await disk.makeFolder(directory);
    for (const [name, content] of Object.entries(files))
      await replaceFile(disk, `${directory}/${name}`, Buffer.from(content, "base64"));
    const batches = (await readPage(disk, directory, null))!.records;
    const [chunk] = chunksOf("t", { partition: 0, batches, aborted: [] }, { next: 0n, end: null });
    found.push({ ...parseDirectory(directory), values: chunk!.records.map(({ value }) => value?.toString("latin1")) });
  }
  expect(found).toMatchObject([
    { reason: "removed", partition: 0, from: 0, to: 2, epochBefore: -1, lastEpoch: 0, values: ["kept", "\x80\x81"] },
    { reason: "truncated", partition: 0, from: 1, to: 2, epochBefore: 0, lastEpoch: 0, values: ["\x80\x81"] },
  ]);
});
