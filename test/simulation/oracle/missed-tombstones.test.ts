import { expect, test } from "@jest/globals";
import type { ReadLog } from "../clients/log-reader.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { type ExpectedLog, restoredRecordsProblem } from "./invariant-23-restored-records.ts";
import { missedTombstonesOf } from "./missed-tombstones.ts";
import { GONE } from "./record-names.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

const UPLOADER = 2;
const OTHER = 1;

/** A key has a value and then tombstones. The restored log has only the value. `ids` is the log of the uploader. */
function problemOf({ ids, remover }: { ids: number[]; remover: number | null }): string | null {
  const common = { key: "a", isCommitMarker: null, isTransactional: false, isVisible: true };
  const records = ids.map((_, offset) => ({ ...common, offset, isTombstone: offset > 0 }));
  const facts = { contents: { record: (id: number) => records[id] } } as unknown as Facts;
  const partition = {
    written: { idAt: (_epoch: number, offset: number) => offset },
    expired: new Set(remover === null ? [] : ["0/1"]),
    tombstoneRemovers: new Map(remover === null ? [] : [["0/1", new Set([remover])]]),
  } as unknown as PartitionFacts;
  const batches = [{ baseOffset: 0, count: ids.length, leaderEpoch: 0 }];
  const mirror = { broker: UPLOADER, start: 0, batches, batchIndexOf: () => 0, idAt: (offset: number) => ids[offset] };
  const missedTombstones = missedTombstonesOf(facts, partition, mirror as unknown as ReplicaMirror);
  const range = { logStart: 0, endOffset: ids.length };
  const kind = { isCompacted: true, outcomes: new Map(), doubtfulKeys: new Set(), missedTombstones };
  const read = { ...range, records: new Map([[0, records[0]]]) } as unknown as ReadLog;
  return restoredRecordsProblem({ ...range, ...kind, records } as unknown as ExpectedLog, read);
}

test("a restore may have a deleted key that a leader kept because it had missed the tombstone", () => {
  expect(problemOf({ ids: [0, GONE], remover: OTHER })).toBeNull();
});

test.each([
  { name: "had removed the value", ids: [GONE, GONE], remover: OTHER },
  { name: "had the tombstone", ids: [0, 1], remover: OTHER },
  { name: "had a later tombstone", ids: [0, GONE, 2], remover: OTHER },
  { name: "had removed the tombstone itself", ids: [0, GONE], remover: UPLOADER },
  { name: "lacked a tombstone that had not expired", ids: [0, GONE], remover: null },
])("a restore must not have a deleted key if the leader $name", (log) => {
  expect(problemOf(log)).toBe(`has the older record at 0 of key a, whose last tombstone is at ${log.ids.length - 1}`);
});
