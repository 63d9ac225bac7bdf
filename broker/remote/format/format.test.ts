import { createHash } from "node:crypto";
import { describe, expect, test } from "@jest/globals";
import { encodeRecord } from "#base/checked-record.ts";
import { leaderEpoch, offset } from "#base/ids.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { decodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { batchOf } from "../../storage/testing/log-fixture.ts";
import { KEYS, StoredPartition, stamped } from "../read/testing/stored-partition.ts";
import { abortedBetween, decodeFooter } from "./footer-codec.ts";
import { decodeManifest, encodeManifest, remoteStateOf } from "./manifest-codec.ts";
import { ObjectKeys, objectNameOf } from "./object-keys.ts";
import { type FinishOptions, SegmentBuilder, type SegmentBuilderOptions } from "./segment-builder.ts";

type BuildOptions = Partial<SegmentBuilderOptions & Omit<FinishOptions, "producerSnapshot">>;

function build(chunks: readonly Uint8Array[], { aborted = [], isProducerKnown, ...options }: BuildOptions = {}) {
  const builder = new SegmentBuilder({ baseOffset: offset(0), producerSnapshot: null, ...options });
  for (const chunk of chunks) builder.add(chunk);
  return builder.finish({ aborted, isProducerKnown });
}

const three = (): Uint8Array[] => stamped([batchOf(["a", "b"]), batchOf(["c"], { timestamp: 9000 }), batchOf(["d"])]);
const flipped = (bytes: Uint8Array, at: number): Uint8Array => Uint8Array.from(bytes).with(at, bytes[at]! ^ 1);
const ofProducer = (id: number, baseSequence = 0, isTransactional = false): Uint8Array =>
  batchOf(["x"], { producer: { id, epoch: 0, baseSequence }, isTransactional });

describe("a remote segment", () => {
  test("has the same footer however its batches are split into chunks, and the MD5 of the whole object", () => {
    const built = build(three(), { blockBytes: 100 });
    expect(build([Buffer.concat(three())], { blockBytes: 100 })).toEqual(built);
    expect(built).toMatchObject({ endOffset: 4, maxTimestampMs: 9000, epochs: [{ epoch: 1, startOffset: 0 }] });
    expect(decodeFooter(built.footer, built)?.index).toMatchObject({ endOffsets: [3, 4], maxTimestamps: [9000, 1000] });
    const object = Buffer.concat([...three(), built.footer]);
    expect(built.md5).toEqual(createHash("md5").update(object).digest());
  });

  test("is not built from batches with a flipped bit anywhere, including the fields that their CRC omits", () => {
    const bytes = Buffer.concat(three());
    for (let at = 0; at < bytes.length; at++) {
      expect(() => build([flipped(bytes, at)], { epochAt: () => leaderEpoch(1) })).toThrow(/the batch at offset/);
    }
  });

  test("is not built from batches with a gap or an overlap", () => {
    const [first, second, third] = three();
    expect(() => build([first!, third!])).toThrow("the batch at offset 2 has base offset 3");
    expect(() => build([first!, second!, second!])).toThrow("the batch at offset 3 has base offset 2");
  });

  test("has a footer that is rejected with any flipped bit, and for another remote segment", () => {
    const built = build(stamped([ofProducer(7)]));
    for (let at = 0; at < built.footer.length; at++) expect(decodeFooter(flipped(built.footer, at), built)).toBeNull();
    expect(decodeFooter(built.footer, { ...built, endOffset: offset(2) })).toBeNull();
  });

  test("continues the previous producer state, without expired producers unless their transaction is open", () => {
    const { producerSnapshot } = build(stamped([ofProducer(1), ofProducer(2), ofProducer(3, 0, true), ofProducer(4)]));
    const options = { baseOffset: offset(4), producerSnapshot, isProducerKnown: (id: number) => id <= 2 };
    const built = build(stamped([ofProducer(1, 1)], { baseOffset: 4 }), options);
    const states = decodeSnapshot(decodeFooter(built.footer, built)!.producerSnapshot, 0)!;
    expect([...states.describe()]).toMatchObject([
      { producerId: 1, lastSequence: 1 },
      { producerId: 2, lastSequence: 0 },
      { producerId: 3, openSince: 2 },
    ]);
    expect(states.check(ofProducer(1, 0), 0)).toMatchObject({ kind: "duplicate", baseOffset: 0 });
  });

  test("lists the aborted transactions that overlap it, also if they begin before it or end after it", () => {
    const aborted = [
      [12, 40],
      [2, 9],
      [5, 10],
      [14, 20],
    ].map(([first, last], producerId) => ({
      ...{ producerId, firstOffset: offset(first!), lastOffset: offset(last!), stableEnd: offset(last! + 1) },
    }));
    const built = build(stamped(three(), { baseOffset: 10 }), { baseOffset: offset(10), aborted });
    const { index } = decodeFooter(built.footer, built)!;
    expect(abortedBetween(index, { from: offset(0), to: offset(99) })).toEqual([aborted[2], aborted[0]]);
    expect(abortedBetween(index, { from: offset(11), to: offset(12) })).toEqual([]);
  });
});

describe("a manifest", () => {
  const partition = new StoredPartition(new MemoryObjectStore());
  partition.append(three());
  partition.append([batchOf(["e"])]);
  const [first, second] = partition.manifest.segments;
  const manifest = { ...partition.manifest, segments: [{ ...first!, generation: "0f" }, second!] };

  test("is decoded as it was encoded, with remote segments of several generations", () => {
    expect(decodeManifest(encodeManifest(manifest))).toEqual(manifest);
    const sizeBytes = first!.sizeBytes + second!.sizeBytes;
    expect(remoteStateOf(manifest)).toMatchObject({ startOffset: 0, endOffset: 5, maxTimestampMs: 9000, sizeBytes });
  });

  test("without remote segments starts at its end", () => {
    const empty = decodeManifest(encodeManifest({ ...manifest, segments: [] }))!;
    expect(remoteStateOf(empty)).toMatchObject({ startOffset: 5, endOffset: 5, sizeBytes: 0, maxTimestampMs: -1 });
  });

  test("is rejected with any flipped bit, when truncated, and with other content", () => {
    const bytes = encodeManifest(manifest);
    for (let at = 0; at < bytes.length; at++) expect(decodeManifest(flipped(bytes, at))).toBeNull();
    expect(decodeManifest(bytes.subarray(0, -1))).toBeNull();
    for (const value of [null, {}, { id: 1, writers: [] }]) expect(decodeManifest(encodeRecord(1, value))).toBeNull();
  });

  test("of a newer format does not count as damaged", () => {
    expect(() => decodeManifest(encodeRecord(2, {}))).toThrow(/format version 2.*upgrade Tidemark/);
  });

  test("of a terabyte in 64 MiB segments is smaller than a mebibyte", () => {
    const segments = Array.from({ length: 16_384 }, (_, index) => ({
      generation: "a".repeat(32),
      name: objectNameOf({ leaderEpoch: leaderEpoch(index >> 8), sequence: index, writer: "b".repeat(32) }),
      ...{ baseOffset: offset(index * 500_000), endOffset: offset((index + 1) * 500_000) },
      ...{ sizeBytes: 2 ** 26, footerBytes: 15_000, maxTimestampMs: 1.8e12 + index, uploadedMs: 1.8e12 + index * 6e4 },
    }));
    expect(encodeManifest({ ...manifest, segments, endOffset: segments.at(-1)!.endOffset }).length).toBeLessThan(
      2 ** 20,
    );
  });
});

test("keys sort by leader epoch and sequence, and only this cluster's keys are parsed", () => {
  const ref = new StoredPartition(new MemoryObjectStore(), { partition: 12 });
  const id = (epoch: number, sequence: number) => ({
    generation: "a",
    leaderEpoch: leaderEpoch(epoch),
    sequence,
    writer: "f",
  });
  const keys = [id(2, 9), id(2, 10), id(10, 0)].map((one) => KEYS.manifest(ref, one));
  expect(keys.toSorted()).toEqual(keys);
  expect(KEYS.parse(keys[1]!)).toMatchObject({ kind: "manifest", partition: 12, topicId: ref.topicId, ...id(2, 10) });
  expect(KEYS.parse(keys[2]!)?.kind).toBe("claim");
  expect(KEYS.parse(KEYS.segment(ref, { generation: "a", name: objectNameOf(id(1, 0)) }))?.kind).toBe("segment");
  expect(KEYS.parse(`${keys[0]}.tmp`)).toBeNull();
  expect(new ObjectKeys("d").parse(keys[0]!)).toBeNull();
});
