import { expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import {
  attributeBits,
  BATCH_HEADER_BYTES,
  compressionCodecs,
  stampPosition,
  writeBatchHeader,
} from "#protocol/records/record-batch.ts";
import { scanBatches } from "./next-record.ts";

const PRODUCER = 7;

function at(baseOffset: number, bytes: Uint8Array): Uint8Array {
  stampPosition(bytes, 0, { baseOffset: baseOffset as Offset, leaderEpoch: 0 as LeaderEpoch });
  return bytes;
}

/** Five offsets with timestamps 1000 to 2000. Its body claims to be compressed, and cannot be decompressed. */
function batch(baseOffset: number, { attributes = 0, recordsCount = 5 } = {}): Uint8Array {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + 10);
  writeBatchHeader(bytes, {
    attributes: attributes | compressionCodecs.gzip,
    recordsCount,
    lastOffsetDelta: 4,
    baseTimestamp: 1000,
    maxTimestamp: 2000,
    producerId: PRODUCER,
    producerEpoch: 0,
    baseSequence: 0,
  });
  return at(baseOffset, bytes);
}

const transactional = (baseOffset: number): Uint8Array =>
  batch(baseOffset, { attributes: attributeBits.transactional });
const marker = (offset: number, isCommit: boolean): Uint8Array =>
  at(offset, endMarker({ producerId: PRODUCER, producerEpoch: 0, coordinatorEpoch: 0, isCommit }, 3000));

test("the next record has the batch's first timestamp, or its greatest one within the batch", () => {
  expect(scanBatches(batch(10), 10, [])).toEqual({ isFound: true, offset: 10, timestampMs: 1000 });
  expect(scanBatches(batch(10), 12, [])).toEqual({ isFound: true, offset: 12, timestampMs: 2000 });
});

test.each(["logAppendTime", "deleteHorizon"] as const)("the base timestamp is not used with %s", (bit) => {
  expect(scanBatches(batch(10, { attributes: attributeBits[bit] }), 10, [])).toMatchObject({ timestampMs: 2000 });
});

test("markers, empty batches and compacted offsets are skipped", () => {
  const skipped = [marker(9, true), batch(10, { recordsCount: 0 })];
  expect(scanBatches(Buffer.concat(skipped), 9, [])).toEqual({ isFound: false, offset: 15 });
  expect(scanBatches(Buffer.concat([...skipped, batch(40)]), 9, [])).toMatchObject({ isFound: true, offset: 40 });
});

test("an aborted transaction is skipped, but not the next transaction of its producer", () => {
  const bytes = Buffer.concat([transactional(0), marker(5, false), transactional(6)]);
  expect(scanBatches(bytes, 0, [{ producerId: PRODUCER, firstOffset: 0 }])).toMatchObject({ isFound: true, offset: 6 });
});

test("a truncated batch does not advance the scan", () => {
  expect(scanBatches(batch(10).subarray(0, 65), 10, [])).toEqual({ isFound: false, offset: 10 });
});
