import { expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { emptyBatch, lastOffsetDeltaOf, stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { batchesOf, ReadBatches } from "./read-batches.ts";

const leaderEpoch = 0 as LeaderEpoch;
const records = (count: number, producerId = -1): Uint8Array =>
  buildBatch(
    Array.from({ length: count }, () => ({ value: "v", timestamp: 1 })),
    producerId < 0 ? {} : { isTransactional: true, producer: { id: producerId, epoch: 0, baseSequence: 0 } },
  );
const end = (producerId: number, isCommit: boolean): Uint8Array =>
  endMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit }, 1);
const emptied = (count: number): Uint8Array =>
  emptyBatch({ baseOffset: 0 as Offset, lastOffset: (count - 1) as Offset, leaderEpoch });

/** The batches one after the other from offset 0 on, two in each chunk. */
function log(...batches: readonly Uint8Array[]): Uint8Array[] {
  let baseOffset = 0 as Offset;
  for (const batch of batches) {
    stampPosition(batch, 0, { baseOffset, leaderEpoch });
    baseOffset = (baseOffset + lastOffsetDeltaOf(batch, 0) + 1) as Offset;
  }
  return batches.flatMap((_, at) => (at % 2 === 0 ? [Buffer.concat(batches.slice(at, at + 2))] : []));
}

function offered(read: ReadBatches): string {
  const found: string[] = [];
  while (read.next()) found.push(`${read.first}-${read.last}`);
  return `${found.join(" ")} to ${read.end}`;
}

test("a group is offered batches with records, and neither markers nor what was aborted", () => {
  const chunks = log(records(3), emptied(4), records(2, 7), records(2, 8), end(7, false), end(8, true), records(1, 7));
  const read = (aborted: { producerId: number; firstOffset: Offset }[]): ReadBatches =>
    new ReadBatches(0 as Offset, { chunks, aborted });
  expect(offered(read([]))).toBe("0-2 7-8 9-10 13-13 to 14");
  expect(offered(read([{ producerId: 7, firstOffset: 7 as Offset }]))).toBe("0-2 9-10 13-13 to 14");
});

test("a member is sent the batches that hold its records, as they stand in memory", () => {
  const chunks = log(records(3), records(3), records(3), records(3));
  const given = (...ranges: [number, number][]) =>
    batchesOf(
      ranges.map(([first, last]) => ({ firstOffset: first as Offset, lastOffset: last as Offset, deliveryCount: 1 })),
      chunks,
    );
  expect(given([0, 11])).toEqual(chunks);
  expect(given([0, 11])[0]).toBe(chunks[0]);
  const half = chunks[0]!.length / 2;
  expect(given([1, 1], [8, 9])).toEqual([chunks[0]!.subarray(0, half), chunks[1]]);
  expect(given([4, 5])).toEqual([chunks[0]!.subarray(half)]);
});
