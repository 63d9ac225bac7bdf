import { expect, test } from "@jest/globals";
import { endMarker } from "./end-marker.ts";
import { batchPositions, stampPosition } from "./record-batch.ts";
import { buildBatch } from "./record-batch-builder.ts";
import { ReadableBatches } from "./readable-batches.ts";

const data = (producerId: number, isTransactional = true): Uint8Array =>
  buildBatch([{ value: "v", timestamp: 1 }], {
    isTransactional,
    producer: { id: producerId, epoch: 0, baseSequence: 0 },
  });
const end = (producerId: number, isCommit: boolean): Uint8Array =>
  endMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit }, 1);

/** The offsets of the batches for readers, when the first of `batches` stands at `from`. */
function readable(from: number, batches: readonly Uint8Array[], aborted: readonly [number, number][]): number[] {
  for (const [at, batch] of batches.entries()) {
    stampPosition(batch, 0, { baseOffset: (from + at) as never, leaderEpoch: 0 as never });
  }
  const bytes = Buffer.concat(batches);
  const found = new ReadableBatches(aborted.map(([producerId, firstOffset]) => ({ producerId, firstOffset })));
  return [...batchPositions(bytes)].flatMap((at, index) => (found.has(bytes, at) ? [from + index] : []));
}

test("records of an aborted transaction are not for readers, up to its marker; others beside it are", () => {
  const log = [data(1), data(2), data(1), data(3, false), end(1, false), data(1), end(1, true), end(2, true)];
  expect(readable(10, log, [[1, 10]])).toEqual([11, 13, 15]);
});

test("a transaction may have been aborted that began before what is read, and a producer may abort several", () => {
  const log = [data(1), end(1, false), data(1), end(1, true), data(1), data(2), end(1, false), end(2, false)];
  const aborted: [number, number][] = [
    [1, 3],
    [1, 14],
    [2, 15],
  ];
  expect(readable(10, log, aborted)).toEqual([12]);
});
