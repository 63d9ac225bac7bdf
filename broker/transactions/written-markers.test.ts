import { expect, test } from "@jest/globals";
import { NO_TOPIC_ID } from "#base/ids.ts";
import { evidenceAfter, type WrittenMarker, withMarkers } from "./written-markers.ts";

const markers = (count: number, { from = 0, isCommit = true } = {}): WrittenMarker[] =>
  Array.from({ length: count }, (_, index) => ({
    ...{ topicId: NO_TOPIC_ID, partition: from + index, isCommit },
    ...{ firstOffset: 0, firstLeaderEpoch: 0, highWatermark: 2, leaderEpoch: 0 },
  }));

test("a partition's marker replaces its earlier one, and other partitions keep theirs", () => {
  const added = markers(1, { from: 1, isCommit: false });
  expect(withMarkers(markers(2), added)).toEqual([...added, ...markers(1)]);
});

test("the list is bounded, and earlier transactions are dropped first", () => {
  const earlier = markers(100, { from: 10_000 });
  expect(withMarkers(earlier, markers(60))).toEqual([...markers(60), ...earlier.slice(0, 4)]);
  expect(withMarkers(earlier, markers(100))).toEqual(markers(100));
  expect(withMarkers(earlier, markers(3000))).toHaveLength(2000);
});

test("evidence counts as dropped only if the list loses a partition after an abort", () => {
  const [commit, abort] = [false, true].map((isAbortInSameEpoch) => ({ isAbortInSameEpoch, hasRoom: true }));
  const others = markers(100, { from: 100 });
  expect(evidenceAfter({ writtenMarkers: markers(100) }, others, commit!).abortEvidence).toBeUndefined();
  const aborted = evidenceAfter({ writtenMarkers: others }, markers(100, { isCommit: false }), abort!);
  expect(evidenceAfter(aborted, markers(100), commit!).abortEvidence).toBe("listed");
  expect(evidenceAfter(aborted, others, commit!).abortEvidence).toBe("dropped");
});
