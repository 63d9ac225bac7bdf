import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { offset } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import { PAGE_BYTES } from "../damage/segment-survey.ts";
import { mayBeLostWrite } from "./lost-write.ts";

test.each([
  [0, true],
  [1, false],
])("a page of bytes %i before an unreadable page may be a lost write: %s", async (byte, expected) => {
  const read: DiskFile["read"] = async (target, position) => {
    if (position + target.length > PAGE_BYTES)
      throw new TidemarkError("DISK_FAILED", "EIO", { cause: { code: "EIO" } });
    return target.fill(byte).length;
  };
  const gap = { start: { position: 100, offset: offset(1) }, end: { position: 2 * PAGE_BYTES, offset: offset(9) } };
  expect(await mayBeLostWrite({ read } as DiskFile, gap)).toBe(expected);
});
