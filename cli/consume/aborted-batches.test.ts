import { expect, test } from "@jest/globals";
import { type Batch, withoutAborted } from "./aborted-batches.ts";

const batch = (firstOffset: bigint, producerId: bigint, attributes: number, type = 9): Batch => ({
  attributes,
  firstOffset,
  lastOffsetDelta: 0,
  producerId,
  records: [{ key: Buffer.from([0, 0, 0, type]) }],
});
const data = (offset: bigint, producerId: bigint): Batch => batch(offset, producerId, 0b1_0000);
const end = (offset: bigint, producerId: bigint, { isCommit }: { isCommit: boolean }): Batch =>
  batch(offset, producerId, 0b11_0000, isCommit ? 1 : 0);

/** Offsets of the batches that still have records; markers are left out. */
const left = (batches: readonly Batch[]): bigint[] =>
  batches.flatMap(({ attributes, records, firstOffset }) =>
    records.length > 0 && attributes < 32 ? [firstOffset] : [],
  );

test("records of an aborted transaction are left out up to its marker, and those of other producers stay", () => {
  const [aborted, committed] = [{ isCommit: false }, { isCommit: true }];
  const log = [
    data(0n, 1n),
    data(1n, 2n),
    end(2n, 1n, aborted),
    data(3n, 1n),
    end(4n, 1n, committed),
    data(5n, 1n),
    end(6n, 2n, committed),
    end(7n, 1n, aborted),
    batch(8n, 1n, 0),
  ];
  const found = withoutAborted(log, [
    { producerId: 1n, firstOffset: 5n },
    { producerId: 1n, firstOffset: 0n },
  ]);
  expect(left(found)).toEqual([1n, 3n, 8n]);
  expect(found.length).toBe(log.length);
});

test("an answer that ends before the marker has aborted records all the same", () => {
  expect(left(withoutAborted([data(3n, 1n), data(4n, 2n)], [{ producerId: 1n, firstOffset: 2n }]))).toEqual([4n]);
});
