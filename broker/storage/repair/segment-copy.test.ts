import { expect, jest, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import { logName } from "../files/file-names.ts";
import { DamagedLog } from "../testing/damaged-logs.ts";
import { FOLDER } from "../testing/log-fixture.ts";
import { SegmentCopy } from "./segment-copy.ts";

const PAGE_BYTES = 4096;
const PATH = `${FOLDER}/${logName(offset(0))}`;

/** Copies a segment whose second page cannot be read. */
async function copyWithBadPage({ isKnown }: { isKnown: boolean }): Promise<number> {
  const one = new DamagedLog({});
  const open = one.disk.open.bind(one.disk);
  let isBad = false;
  jest.spyOn(one.disk, "open").mockImplementation(async (path, options) => {
    const file = await open(path, options);
    if (file === null || path !== PATH) return file;
    const read = file.read.bind(file);
    file.read = (target, position) =>
      isBad && position < 2 * PAGE_BYTES && position + target.length > PAGE_BYTES
        ? Promise.reject(new TidemarkError("DISK_FAILED", "input/output error"))
        : read(target, position);
    return file;
  });
  await one.reopen();
  for (let at = 0; at < 12; at++) one.append(["x".repeat(1000)]);
  await one.during(one.log.flush());
  isBad = true;
  if (isKnown) await one.scrub();
  return await one.during(new SegmentCopy(one.log.repair.core, one.log.segments[0]!).finish());
}

test("an unreadable page in a known damaged range does not prevent a copy of the segment", async () => {
  expect(await copyWithBadPage({ isKnown: true })).toBeGreaterThan(12_000);
});

test("a read error outside the known damage fails the copy", async () => {
  await expect(copyWithBadPage({ isKnown: false })).rejects.toThrow("input/output error");
});
