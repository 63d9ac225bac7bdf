import { expect, test } from "@jest/globals";
import { MAX_DECOMPRESSED_BYTES } from "#protocol/records/compression.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { attributeBits, BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { type BatchOptions, RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import type { Aborted } from "./aborted-batches.ts";
import { type Chunk, chunksOf } from "./fetched-records.ts";

function batch(options: BatchOptions = {}, valueBytes = 1): Buffer {
  const writer = new RecordBatchWriter();
  writer.add({ key: null, value: Buffer.alloc(valueBytes), timestamp: 1, headers: [] });
  return writer.batch(options);
}

const data = (id: number): Buffer => batch({ isTransactional: true, producer: { id, epoch: 0, baseSequence: 0 } });
const end = (producerId: number, { isCommit }: { isCommit: boolean }): Buffer =>
  Buffer.from(endMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit }, 1));

/** Of batches with one record each, from offset 0. */
function chunks(log: readonly Buffer[], aborted: readonly Aborted[] = []): Generator<Chunk> {
  for (const [offset, one] of log.entries()) one.writeBigInt64BE(BigInt(offset));
  return chunksOf("t", { partition: 0, batches: Buffer.concat(log), aborted }, { next: 0n, end: null });
}

const offsetsOf = (found: Iterable<Chunk>): bigint[] =>
  [...found].flatMap(({ records }) => records.map(({ offset }) => offset));

test("records of an aborted transaction are left out up to its marker, and those of other producers stay", () => {
  const [abort, commit] = [{ isCommit: false }, { isCommit: true }];
  const log = [
    data(1),
    data(2),
    end(1, abort),
    data(1),
    end(1, commit),
    data(1),
    end(2, commit),
    end(1, abort),
    batch(),
  ];
  const aborted = [5, 0].map((firstOffset) => ({ producerId: 1, firstOffset }));
  expect(offsetsOf(chunks(log, aborted))).toEqual([1n, 3n, 8n]);
});

test("a response that ends before the marker has aborted records all the same, and reading gets past them", () => {
  const found = [...chunks([data(2), data(1)], [{ producerId: 1, firstOffset: 1 }])];
  expect(offsetsOf(found)).toEqual([0n]);
  expect(found.at(-1)?.next).toBe(2n);
});

test.each(["gzip", "snappy", "lz4", "zstd"] as const)("batches of %s are decompressed one at a time", (compression) => {
  const damaged = batch({ compression }).fill(0xff, BATCH_HEADER_BYTES);
  const found = chunks([batch({ compression }, 2_000_000), batch({ compression }), damaged]);
  expect(offsetsOf([found.next().value])).toEqual([0n]);
  expect(offsetsOf([found.next().value])).toEqual([1n]);
  expect(() => found.next()).toThrow(/^t-0: the batch at offset 2 cannot be read: .* --offset 3 continues after it$/);
});

test("a small batch that decompresses beyond the limit is named, not read", () => {
  expect(() => offsetsOf(chunks([batch({ compression: "zstd" }, MAX_DECOMPRESSED_BYTES)]))).toThrow(
    "offset 0 cannot be read",
  );
});

test("with LogAppendTime a record has the broker's timestamp", () => {
  const appended = batch();
  appended.writeInt16BE(attributeBits.logAppendTime, 21);
  appended.writeBigInt64BE(99n, 35);
  expect([...chunks([appended])][0]?.records[0]?.timestampMs).toBe(99n);
});
