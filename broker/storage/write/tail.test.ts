import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { baseOffsetOf, batchPositions, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { LogFixture } from "../testing/log-fixture.ts";

/** Batches that share a chunk, that fill several marks of one, and that get a chunk of their own. */
const VALUE_BYTES = [10, 10, 3000, 20_000, 20_000, 10, 3000, 3000, 3000, 3000, 3000, 3000, 10];

const batchesIn = (views: readonly Uint8Array[]): { at: number; sizeBytes: number }[] =>
  views.flatMap((view) =>
    Array.from(batchPositions(view), (at) => ({ at: baseOffsetOf(view, at), sizeBytes: sizeBytesOf(view, at) })),
  );

test("a read from memory returns the whole batches within its limits, and at least one", async () => {
  const fixture = new LogFixture();
  const log = await fixture.open();
  for (const sizeBytes of VALUE_BYTES) fixture.append(["x".repeat(sizeBytes)]);
  const all = batchesIn(log.readTail(offset(0), { endOffset: log.logEnd, maxBytes: Number.MAX_SAFE_INTEGER })!);
  expect(all.map(({ at }) => at)).toEqual([...VALUE_BYTES.keys()]);
  for (const from of VALUE_BYTES.keys()) {
    for (let end = from; end <= VALUE_BYTES.length; end++) {
      for (const maxBytes of [0, 200, 7000, 10_000, 45_000]) {
        let sumBytes = 0;
        const expected = all
          .slice(from, end)
          .filter(({ sizeBytes }, index) => (sumBytes += sizeBytes) <= maxBytes || index === 0);
        expect(batchesIn(log.readTail(offset(from), { endOffset: offset(end), maxBytes })!)).toEqual(expected);
      }
    }
  }
});

test("only written batches leave memory, oldest first", async () => {
  const fixture = new LogFixture();
  const log = await fixture.open();
  const isInMemory = (at: number): boolean => log.readTail(offset(at), { endOffset: log.logEnd, maxBytes: 0 }) !== null;
  log.setTailBytesMax(50_000);
  for (let count = 0; count < 4; count++) fixture.append(["x".repeat(20_000)]);
  expect([0, 1, 2, 3].map(isInMemory)).toEqual([true, true, true, true]);
  await fixture.written();
  expect([0, 1, 2, 3].map(isInMemory)).toEqual([false, false, true, true]);
});

test("small batches between large ones do not evict the tail with empty chunks", async () => {
  const fixture = new LogFixture();
  const log = await fixture.open();
  for (let count = 0; count < 30; count++) fixture.append(["x".repeat(10_000)]);
  for (let count = 0; count < 50; count++) for (const bytes of [20_000, 10]) fixture.append(["x".repeat(bytes)]);
  await fixture.written();
  expect(log.readTail(offset(0), { endOffset: log.logEnd, maxBytes: 0 })).not.toBeNull();
});
