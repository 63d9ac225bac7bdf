import { expect, test } from "@jest/globals";
import { identityOf } from "./batch-checks.ts";
import { type Append, PartitionCopy, type TargetPosition } from "./partition-copy.ts";
import { batch, copiedTopic } from "./testing/batches.ts";

const LAST = batch(8, 9);
const TARGET: TargetPosition = {
  logStart: 0,
  logEnd: 10,
  hasOpenTransaction: false,
  last: identityOf(LAST, 0),
  caughtUpAtMs: 0,
};
const EMPTY: TargetPosition = { ...TARGET, logEnd: 0, last: null };

function located(target = TARGET, deleteRetentionMs: number | null = null): PartitionCopy {
  const copy = new PartitionCopy(copiedTopic({ deleteRetentionMs }), 0);
  copy.onSourceLeader(1, 5);
  copy.onLocated(target);
  return copy;
}

const fetched = (copy: PartitionCopy, batches: Uint8Array[], { high = 20, start = 0, atMs = 0 } = {}): Append | null =>
  copy.onFetched(
    { records: Buffer.concat(batches), highWatermark: high, logStartOffset: start },
    { atMs, monotonicMs: atMs },
  );

test("nothing is sent until the last copied batch has been compared, and then appends are pipelined", () => {
  const copy = located();
  expect([copy.fetchOffset, fetched(copy, []), copy.heartbeat(0)]).toEqual([9, null, null]);
  expect(fetched(copy, [LAST, batch(10, 11)])).toMatchObject({ expectedLogEnd: 10, end: 12 });
  expect(fetched(copy, [batch(12, 13)])).toMatchObject({ expectedLogEnd: 12, end: 14 });
  expect(copy.heartbeat(0)).toMatchObject({ expectedLogEnd: 14, end: 14, sourceHighWatermark: 20 });
});

test("a new leader epoch of the source causes another comparison, and outdated metadata does not", () => {
  const copy = located();
  fetched(copy, [LAST, batch(10, 11)]);
  copy.onSourceLeader(2, 4);
  expect(copy.fetchOffset).toBe(12);
  copy.onSourceLeader(1, 6);
  expect(copy.fetchOffset).toBe(11);
});

test("a new leader whose high watermark lags is waited for", () => {
  const copy = located();
  for (const offset of [9, 10, 9, 10]) {
    expect([copy.fetchOffset, fetched(copy, [], { high: 4 }), copy.phase]).toEqual([offset, null, "located"]);
  }
  expect(fetched(copy, [LAST], { high: 10 })).toMatchObject({ end: 10, sourceHighWatermark: 10 });
});

test("a source that has lost only the last record is suspected, with its leader epoch", () => {
  const copy = located();
  fetched(copy, [], { high: 9 });
  expect(copy.fetchOffset).toBe(10);
  copy.onOutOfRange();
  copy.onSourceBounds({ start: 0, end: 9 }, 0);
  expect(copy.onLocated(TARGET)).toMatchObject({ failure: { reason: "SourceTruncated" }, sourceEpoch: 5 });
});

test("an offset that is in range after all is fetched again", () => {
  const copy = located();
  copy.onOutOfRange();
  copy.onSourceBounds({ start: 0, end: 10 }, 0);
  expect([copy.phase, copy.fetchOffset]).toEqual(["located", 9]);
});

test("a suspicion holds only while the target's log ends where it arose", () => {
  const outcomes = [10, 8, 30].map((logEnd) => {
    const copy = located();
    fetched(copy, [batch(8, 9, { value: "other" })]);
    return copy.onLocated({ ...TARGET, logEnd });
  });
  expect(outcomes).toMatchObject([{ failure: { reason: "SourceTruncated" } }, null, null]);
});

test.each([
  ["is reported", TARGET, { from: 10, to: 50 }, 50],
  ["fails an open transaction", { ...TARGET, hasOpenTransaction: true }, { failure: expect.anything() }, 50],
  ["is no loss for an empty target", EMPTY, null, 50],
  ["is no loss at the target's log end", { ...TARGET, logEnd: 50, hasOpenTransaction: true }, null, 50],
])("a log start beyond the fetch offset %s", (_, target, finding, fetchOffset) => {
  const copy = located();
  copy.onOutOfRange();
  copy.onSourceBounds({ start: 50, end: 60 }, 0);
  expect([copy.onLocated(target), copy.fetchOffset]).toEqual([finding, fetchOffset]);
});

test("an empty response skips offsets only if the source's log is empty", () => {
  expect(fetched(located(EMPTY), [], { start: 50, high: 60 })).toMatchObject({ end: 0 });
  expect(fetched(located(EMPTY), [], { start: 50, high: 50 })).toMatchObject({ expectedLogEnd: 0, end: 50 });
});

test("a compacted partition has caught up with the time at which the source had what is now committed", () => {
  const copy = located(TARGET, 1000);
  copy.onCommitted(fetched(copy, [LAST, batch(10, 11)], { high: 14, atMs: 500 })!);
  expect(copy.caughtUpAtMs).toBe(0);
  copy.onCommitted(fetched(copy, [batch(12, 13)], { high: 30, atMs: 900 })!);
  expect(copy.caughtUpAtMs).toBe(500);
  expect(fetched(copy, [batch(16, 17)], { high: 30, atMs: 1500 })).toMatchObject({ end: 18 });
  expect(fetched(copy, [batch(20, 21)], { high: 30, atMs: 1501 })).toBeNull();
  expect(copy.onLocated({ ...TARGET, logEnd: 18 })).toMatchObject({ failure: { reason: "CompactionOvertookMirror" } });
});

test("the lag of a first copy counts from its first records", () => {
  expect(fetched(located(EMPTY, 1000), [batch(5, 6)], { atMs: 9000 })).toMatchObject({ end: 7 });
});

test.each([
  ["is reported", false, { from: 10, to: 50 }],
  ["fails an open transaction", true, { failure: { reason: "TransactionMarkerLost" } }],
])("a log start that passes the records of a fetch while they are read %s", (_, hasOpenTransaction, finding) => {
  const copy = located();
  expect([fetched(copy, [LAST, batch(10, 11)], { start: 50, high: 60 }), copy.phase]).toEqual([null, "unlocated"]);
  expect(copy.onLocated({ ...TARGET, hasOpenTransaction })).toMatchObject(finding);
  expect(fetched(copy, [batch(50, 51)], { start: 50, high: 60 })).toMatchObject({ expectedLogEnd: 10, end: 52 });
});
