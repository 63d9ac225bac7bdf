import { expect, test } from "@jest/globals";
import { LogFixture } from "../testing/log-fixture.ts";
import { SegmentCopy } from "./segment-copy.ts";

const MIB = 1024 * 1024;

test("a repair's copy fails before it takes the disk space that appends need", async () => {
  const fixture = new LogFixture();
  const log = await fixture.open();
  Object.assign(fixture.shared.disk, { space: async () => ({ freeBytes: 3 * MIB, sizeBytes: 1024 * MIB }) });
  const copy = new SegmentCopy(log.repair.core, log.segments[0]!);

  const copied = copy.using(() => copy.replace({ from: 0, to: 0 }, [new Uint8Array(2 * MIB)]));

  await expect(copied).rejects.toMatchObject({ code: "DISK_FULL" });
  expect(fixture.failures).toEqual([]);
});
