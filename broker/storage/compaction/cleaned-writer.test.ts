import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { SharedStorage } from "../shared-storage.ts";
import { MemoryDisk } from "../testing/memory-disk.ts";
import { CleanedWriter } from "./cleaned-writer.ts";

const MIB = 1024 * 1024;

test("compaction fails before it takes the disk space that appends need", async () => {
  let freeBytes = 8 * MIB;
  const disk = Object.assign(new MemoryDisk(), { space: async () => ({ freeBytes, sizeBytes: 1024 * MIB }) });
  await disk.makeFolder("t-0");
  const options = { folder: "t-0", baseOffset: offset(0), indexIntervalBytes: 4096 };
  const writer = await CleanedWriter.begin(new SharedStorage(disk), options);
  const fillDisk = async (): Promise<void> => {
    for (let next = 0; freeBytes > 0; next++) {
      const batch = buildBatch([{ value: "x".repeat(MIB / 4), timestamp: 1 }]);
      batch.writeUInt32BE(next, 4);
      writer.add(batch);
      await writer.flush();
      freeBytes -= batch.length;
    }
  };

  await expect(fillDisk()).rejects.toMatchObject({ code: "DISK_FULL" });
  expect(freeBytes).toBeGreaterThanOrEqual(4 * MIB);
  expect(freeBytes).toBeLessThan(6 * MIB);
});
