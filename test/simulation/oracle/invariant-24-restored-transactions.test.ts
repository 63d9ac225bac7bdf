import { expect, test } from "@jest/globals";
import { restoredRecordsProblem } from "./invariant-23-restored-records.ts";
import {
  type RestoredLog,
  RestoredTransactions,
  type SourceTransaction,
} from "./invariant-24-restored-transactions.ts";

/** A transaction has written the keys a, a and b to a compacted log. The restore has appended its commit marker. */
function problemWithout(missingOffset: number): string | null {
  const common = { producerId: 1, isCommitMarker: null, isTransactional: true, transaction: "t", isVisible: true };
  const records = ["a", "a", "b"].map((key, offset) => ({ ...common, key, offset }));
  const marker = { offset: 3, producerId: 1, isCommitMarker: true };
  const kept = [...records, marker].filter(({ offset }) => offset !== missingOffset);
  const excuses = { doubtfulKeys: new Set(), missedTombstones: new Map() };
  const log = {
    expected: { logStart: 0, endOffset: 3, records, outcomes: new Map(), isCompacted: true, ...excuses },
    read: { logStart: 0, endOffset: 4, records: new Map(kept.map((record) => [record.offset, record])) },
  } as unknown as RestoredLog;
  const transactions = new Map([["t", { records: new Map() } as SourceTransaction]]);
  const restored = new RestoredTransactions({ transactions, excused: new Map() }, [log]);
  return restoredRecordsProblem(log.expected, log.read) ?? restored.problem(0);
}

test("compaction may remove a superseded record of a transaction that the restore has committed", () => {
  expect(problemWithout(0)).toBeNull();
});

test("a transaction that the restore has committed must keep the last record of each key", () => {
  expect(problemWithout(1)).toBe("has the older record at 0 of key a, whose last value is at 1");
  expect(problemWithout(2)).toBe("has no record of key b, whose last value is at 2");
});
