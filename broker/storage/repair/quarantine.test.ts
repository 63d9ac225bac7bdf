import { expect, test } from "@jest/globals";
import { replaceFile } from "#ports/disk.ts";
import { MemoryDisk } from "../testing/memory-disk.ts";
import { Quarantine } from "./quarantine.ts";

test("the copies of all partitions stay within the limit, until one partition's copies are released", async () => {
  const disk = new MemoryDisk();
  for (const folder of ["a-0", "b-0"]) {
    await disk.makeFolder(folder);
    await replaceFile(disk, `${folder}/file`, new Uint8Array(60));
  }
  const quarantine = new Quarantine(disk, 100);
  const keep = (folder: string, from: number) => quarantine.keep(folder, { name: "file", from });
  expect(await Promise.all([keep("a-0", 0), keep("b-0", 0), keep("b-0", 40)])).toEqual([60, 40, 0]);
  await quarantine.release("a-0");
  expect([await keep("b-0", 40), await quarantine.folders()]).toEqual([20, ["b-0"]]);
});
