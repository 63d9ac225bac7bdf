import { describe, expect, test } from "@jest/globals";
import { crc32c } from "#base/crc32c.ts";
import { type Offset, offset } from "#base/ids.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { endMarker, FORGET_PRODUCERS_EPOCH } from "#protocol/records/end-marker.ts";
import { decodeSnapshot, encodeSnapshot } from "./producer-snapshot.ts";
import { ProducerStates } from "./producer-state.ts";
import { withoutRecords } from "#protocol/records/record-filter.ts";
import { batchOf } from "../testing/log-fixture.ts";

const MAX = 2 ** 31 - 1;
let next = 0;

function batch(baseSequence: number, options: { count?: number; epoch?: number; id?: number } = {}): Uint8Array {
  const values = Array.from({ length: options.count ?? 1 }, (_, index) => String(index));
  return batchOf(values, {
    producer: { id: options.id ?? 1, epoch: options.epoch ?? 0, baseSequence },
    timestamp: 5000,
  });
}

function append(states: ProducerStates, bytes: Uint8Array, count = 1): Offset {
  next += count;
  states.update(bytes, 0, { lastOffset: offset(next - 1), nowMs: 0 });
  return offset(next - 1);
}

describe("a batch of an idempotent producer", () => {
  test("of which nothing is known appends at any sequence", () => {
    expect(new ProducerStates().check(batch(77), 0)).toEqual({ kind: "append" });
  });

  test("continues exactly, or is out of order", () => {
    const states = new ProducerStates();
    append(states, batch(0, { count: 3 }), 3);
    expect(states.check(batch(3), 0)).toEqual({ kind: "append" });
    expect(states.check(batch(4), 0)).toEqual({ kind: "refused", errorCode: 45 });
    expect(states.check(batch(1), 0)).toEqual({ kind: "refused", errorCode: 45 });
  });

  test("is a duplicate of each of the last five, with its first place and time", () => {
    const states = new ProducerStates();
    const places = [0, 1, 2, 3, 4, 5].map((sequence) => append(states, batch(sequence)));
    expect(states.check(batch(0), 0)).toEqual({ kind: "refused", errorCode: 45 });
    for (const sequence of [1, 2, 3, 4, 5]) {
      const place = places[sequence]!;
      const expected = { kind: "duplicate", baseOffset: place, lastOffset: place, timestampMs: 5000 };
      expect(states.check(batch(sequence), 0)).toEqual(expected);
    }
    expect(states.check(batch(4, { count: 2 }), 0)).toEqual({ kind: "refused", errorCode: 45 });
  });

  test("wraps after the greatest sequence, also inside one batch", () => {
    const states = new ProducerStates();
    append(states, batch(MAX - 1, { count: 2 }), 2);
    expect(states.check(batch(0), 0)).toEqual({ kind: "append" });
    const wrapping = new ProducerStates();
    append(wrapping, batch(MAX, { count: 3 }), 3);
    expect(wrapping.check(batch(2), 0)).toEqual({ kind: "append" });
    expect(wrapping.check(batch(MAX, { count: 3 }), 0)).toMatchObject({ kind: "duplicate" });
  });

  test("of an older epoch is refused, of a newer one begins at 0 and forgets the old", () => {
    const states = new ProducerStates();
    append(states, batch(0, { epoch: 3 }));
    expect(states.check(batch(1, { epoch: 2 }), 0)).toEqual({ kind: "refused", errorCode: 47 });
    expect(states.check(batch(1, { epoch: 4 }), 0)).toEqual({ kind: "refused", errorCode: 45 });
    expect(states.check(batch(0, { epoch: 4 }), 0)).toEqual({ kind: "append" });
    append(states, batch(0, { epoch: 4 }));
    expect(states.check(batch(1, { epoch: 4 }), 0)).toEqual({ kind: "append" });
    expect([...states.batches()]).toHaveLength(1);
  });
});

interface Inside {
  readonly id?: number;
  readonly epoch?: number;
}

const inside = (baseSequence: number, { id = 1, epoch = 0 }: Inside = {}): Uint8Array =>
  batchOf(["a"], { producer: { id, epoch, baseSequence }, isTransactional: true, timestamp: 5000 });
const marker = ({ id = 1, epoch = 0 }: Inside = {}, isCommit = true): Uint8Array =>
  endMarker({ producerId: id, producerEpoch: epoch, coordinatorEpoch: 9, isCommit }, 6000);
const refusedWith = (errorCode: number) => ({ kind: "refused", errorCode });

describe("a transaction", () => {
  test("begins with its first batch and ends with its marker, and sequences go on", () => {
    const states = new ProducerStates();
    expect(states.check(inside(0), 0)).toEqual({ kind: "begins" });
    append(states, inside(0));
    expect(states.check(inside(1), 0)).toEqual({ kind: "append" });
    expect(states.check(inside(0), 0)).toMatchObject({ kind: "duplicate" });
    expect(states.check(inside(2), 0)).toEqual(refusedWith(45));
    append(states, marker());
    expect(states.check(inside(0), 0)).toMatchObject({ kind: "duplicate" });
    expect(states.check(inside(1), 0)).toEqual({ kind: "begins" });
    expect(states.check(batch(1), 0)).toEqual({ kind: "append" });
  });

  test("takes no batch of its producer that is outside of it", () => {
    const states = new ProducerStates();
    append(states, inside(0));
    expect(states.check(batch(1), 0)).toEqual(refusedWith(48));
    expect(states.check(batch(0), 0)).toMatchObject({ kind: "duplicate" });
  });

  test("fences its producer's older epochs, also where nothing but its marker is known", () => {
    const states = new ProducerStates();
    const at = append(states, marker({ epoch: 3 }));
    expect([...states.describe()]).toEqual([
      { producerId: 1, epoch: 3, lastSequence: -1, lastTimestampMs: 6000, coordinatorEpoch: 9, openSince: -1 },
    ]);
    expect(states.oldestOffsets()).toEqual(new Map([[1, at]]));
    expect(states.check(inside(0, { epoch: 2 }), 0)).toEqual(refusedWith(47));
    expect(states.check(inside(4, { epoch: 3 }), 0)).toEqual(refusedWith(45));
    expect(states.check(inside(0, { epoch: 3 }), 0)).toEqual({ kind: "begins" });
  });

  test("of a coordinator's producers has no sequences: no batch is known or out of order", () => {
    const states = new ProducerStates();
    append(states, inside(-1));
    expect(states.check(inside(-1), 0)).toEqual({ kind: "append" });
    append(states, inside(-1));
    expect([...states.batches()]).toEqual([]);
    append(states, marker());
    expect(states.check(inside(-1), 0)).toEqual({ kind: "begins" });
  });

  test("that was aborted is named with what was stable then", () => {
    const states = new ProducerStates();
    const one = append(states, inside(0));
    const other = append(states, inside(0, { id: 2 }));
    const end = { nowMs: 0, lastOffset: offset(next++) };
    expect(states.update(marker({ id: 2 }, false), 0, end)).toEqual({
      producerId: 2,
      firstOffset: other,
      lastOffset: end.lastOffset,
      stableEnd: one,
    });
    expect(states.update(marker({ id: 2 }, false), 0, { nowMs: 0, lastOffset: offset(next++) })).toBeNull();
    expect(states.update(marker(), 0, { nowMs: 0, lastOffset: offset(next++) })).toBeNull();
  });

  test("of which compaction has left only headers does not begin again", () => {
    const states = new ProducerStates();
    append(states, withoutRecords(inside(0), 0));
    expect([...states.describe()]).toMatchObject([{ lastSequence: 0, openSince: -1 }]);
    append(states, withoutRecords(marker(), 0));
    expect([...states.describe()]).toMatchObject([{ coordinatorEpoch: -1 }]);
  });
});

test("batches without a producer always append and are not remembered", () => {
  const states = new ProducerStates();
  append(states, batchOf(["a"]));
  expect(states.size).toBe(0);
  expect(states.check(batchOf(["a"]), 0)).toEqual({ kind: "append" });
});

test("producers that wrote nothing for a day are forgotten", () => {
  const states = new ProducerStates();
  states.update(batch(0, { id: 1 }), 0, { lastOffset: offset(0), nowMs: 1000 });
  states.update(batch(0, { id: 2 }), 0, { lastOffset: offset(1), nowMs: 2000 });
  expect(states.expire({ nowMs: 1500 + 86_400_000, expirationMs: 86_400_000 })).toBe(1);
  expect(states.check(batch(9, { id: 1 }), 0)).toEqual({ kind: "append" });
  expect(states.check(batch(9, { id: 2 }), 0)).toEqual({ kind: "refused", errorCode: 45 });
});

test("a producer with an open transaction is never forgotten, and a marker counts as a sign of life", () => {
  const states = new ProducerStates();
  states.update(inside(0, { id: 1 }), 0, { lastOffset: offset(0), nowMs: 0 });
  states.update(inside(0, { id: 2 }), 0, { lastOffset: offset(1), nowMs: 0 });
  states.update(marker({ id: 2 }), 0, { lastOffset: offset(2), nowMs: 50 });
  expect(states.expire({ nowMs: 120, expirationMs: 100 })).toBe(0);
  expect(states.expire({ nowMs: 150, expirationMs: 100 })).toBe(1);
  expect([...states.describe()]).toMatchObject([{ producerId: 1, openSince: 0 }]);
});

test("a snapshot holds open transactions, coordinators, and producers known by a marker alone", () => {
  const states = new ProducerStates();
  append(states, inside(0, { id: 4 }));
  const since = append(states, inside(0, { id: 5 }));
  append(states, inside(1, { id: 5 }));
  append(states, marker({ id: 4 }));
  append(states, inside(1, { id: 4 }));
  append(states, marker({ id: 6, epoch: 2 }));
  const again = decodeSnapshot(encodeSnapshot(states), 0)!;
  expect([...again.describe()]).toEqual([...states.describe()]);
  expect(again.firstUnstable(offset(next))).toBe(since);
  expect(again.check(inside(0, { id: 6, epoch: 1 }), 0)).toEqual(refusedWith(47));
  expect(again.check(inside(0, { id: 6, epoch: 2 }), 0)).toEqual({ kind: "begins" });
});

test("a snapshot holds all that is remembered; a damaged one is none", () => {
  const states = new ProducerStates();
  for (const sequence of [0, 1, 2, 3, 4, 5, 6]) append(states, batch(sequence, { id: 2 ** 40 }));
  append(states, batch(5, { id: 3, epoch: 7 }));
  const bytes = encodeSnapshot(states);
  expect([...decodeSnapshot(bytes, 0)!.batches()]).toEqual([...states.batches()]);
  for (let at = 0; at < bytes.length; at++) {
    const broken = bytes.slice();
    broken[at]! ^= 4;
    expect(decodeSnapshot(broken, 0)).toBeNull();
    expect(decodeSnapshot(bytes.subarray(0, at), 0)).toBeNull();
  }
});

test("a snapshot with a valid CRC is rejected if a producer's batches are out of order", () => {
  const states = new ProducerStates();
  for (const sequence of [0, 1]) append(states, batch(sequence));
  const bytes = Buffer.from(encodeSnapshot(states));
  // The second entry becomes a copy of the first.
  bytes.copy(bytes, 56, 10, 56);
  bytes.writeUint32BE(crc32c(bytes.subarray(6)), 2);
  expect(decodeSnapshot(bytes, 0)).toBeNull();
});

test("a request cannot append the marker that makes replicas forget their producers", () => {
  const end = { producerId: 1, producerEpoch: 0, coordinatorEpoch: FORGET_PRODUCERS_EPOCH, isCommit: false };
  expect(new ProducerStates().checkEnd(end, 0)).toBe(kafkaErrors.TRANSACTION_COORDINATOR_FENCED);
});
