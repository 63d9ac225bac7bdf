import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { segmentName, syncSegments } from "./copy-files.ts";

test("a segment whose fsync has failed is written again before it is set aside", async () => {
  const disk = new MemoryDisk();
  const path = `orders-0/${segmentName(5)}`;
  await disk.makeFolder("orders-0");
  const file = (await disk.open(path, { create: true }))!;
  await file.write([Uint8Array.of(1, 2, 3)], 0);
  disk.failNextSync = true;
  await expect(file.sync()).rejects.toMatchObject({ code: "DISK_FAILED" });
  await syncSegments(disk, "orders-0", offset(6));
  disk.evict(path);
  expect([...disk.contentOf(path)!]).toEqual([1, 2, 3]);
});
