import { describe, expect, test } from "@jest/globals";
import { endMarker, readEndMarker, type TransactionEnd } from "./end-marker.ts";
import { attributesOf, hasValidCrc, lastOffsetDeltaOf, withBody } from "./record-batch.ts";
import { buildBatch } from "./record-batch-builder.ts";
import { recordsOf } from "./record-batch-records.ts";
import { withoutRecords } from "./record-filter.ts";

const end: TransactionEnd = {
  producerId: 2 ** 40 + 5,
  producerEpoch: 32_767,
  coordinatorEpoch: 70_000,
  isCommit: true,
};

describe("the marker of a transaction's end", () => {
  test("is a control batch of one record, which names the outcome and the coordinator", () => {
    const bytes = endMarker(end, 1_700_000_000_000);
    expect([bytes.length, attributesOf(bytes, 0), lastOffsetDeltaOf(bytes, 0)]).toEqual([78, 0x30, 0]);
    expect(hasValidCrc(bytes, 0)).toBe(true);
    const [record, ...others] = recordsOf(bytes);
    expect(others).toEqual([]);
    expect(record).toMatchObject({ offset: 0, timestamp: 1_700_000_000_000, headers: [] });
    expect(Buffer.from(record!.key!).toString("hex")).toBe("00000001");
    expect(Buffer.from(record!.value!).toString("hex")).toBe("000000011170");
  });

  test.each([true, false])("is read as it was written, isCommit: %s", (isCommit) => {
    const bytes = Buffer.concat([buildBatch([{ value: "before", timestamp: 1 }]), endMarker({ ...end, isCommit }, 5)]);
    expect(readEndMarker(bytes, bytes.length - 78)).toEqual({ isCommit, coordinatorEpoch: 70_000 });
    expect(readEndMarker(bytes, 0)).toBeNull();
  });

  test("is read where compaction has given it a long timestamp delta", () => {
    const bytes = endMarker(end, 5);
    const delta = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 1];
    const body = Uint8Array.of(2 * 22, 0, ...delta, ...bytes.subarray(61 + 3));
    expect(readEndMarker(withBody(bytes, 0, { body }), 0)).toEqual({ isCommit: true, coordinatorEpoch: 70_000 });
  });

  test("is not every control batch: other types, emptied ones and nonsense are none", () => {
    const bytes = endMarker(end, 5);
    expect(readEndMarker(withoutRecords(bytes, 0), 0)).toBeNull();
    const other = bytes.slice();
    other[61 + 8] = 2;
    expect(readEndMarker(other, 0)).toBeNull();
    for (let length = 0; length < 17; length++) {
      expect(readEndMarker(withBody(bytes, 0, { body: bytes.subarray(61, 61 + length) }), 0)).toBeNull();
      expect(readEndMarker(withBody(bytes, 0, { body: new Uint8Array(length).fill(0xff) }), 0)).toBeNull();
    }
  });
});

test("batches in transactions may have no sequence", () => {
  const producer = { id: 5, epoch: 1, baseSequence: -1 };
  const bytes = buildBatch([{ value: "offset", timestamp: 1 }], { producer, isTransactional: true });
  expect(attributesOf(bytes, 0)).toBe(0x10);
  expect(bytes.readInt32BE(53)).toBe(-1);
});
