import { expect, test } from "@jest/globals";
import { batchOf } from "../testing/log-fixture.ts";
import { ScanBlock } from "./batch-scan.ts";

test.each([0.51, 1, 2])("a scan reads batches of %d blocks about once", async (blocks) => {
  const batch = batchOf(["v".repeat(blocks * 10_000)]);
  const bytes = Buffer.concat(Array.from({ length: 50 }, () => batch));
  const file = { read: async (into: Uint8Array, position: number) => bytes.copy(into, 0, position) };
  const block = new ScanBlock(10_000);
  const visited: number[] = [];
  let readBytes = 0;
  for (let from = 0; from < bytes.length; ) {
    const step = await block.scan(
      file,
      { from, to: bytes.length },
      (_, __, { position }) => visited.push(position) > 0,
    );
    readBytes += step.readBytes;
    from = step.position;
  }
  expect(visited).toEqual(Array.from({ length: 50 }, (_, index) => index * batch.length));
  expect(readBytes).toBeLessThan(1.05 * bytes.length);
});
