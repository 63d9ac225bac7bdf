import { expect, test } from "@jest/globals";
import type { CommittedOffset } from "../group-records.ts";
import { markedCommit } from "./marks.ts";

const at = (offset: number, more: object = {}): CommittedOffset =>
  ({ offset, leaderEpoch: -1, metadata: "", commitTimestamp: 0, topicId: "a", ...more }) as CommittedOffset;
const COPY = at(5, { mark: { hasMoved: false, copiedOffset: 5 } });
const MOVED = { hasMoved: true, copiedOffset: 5 };

test("a commit has a mark only if its topic is mirrored, or was promoted with one", () => {
  const markOver = (stored: CommittedOffset) => markedCommit(at(7), { stored, isMirrored: false }).mark;
  expect([at(5), COPY, at(5, { mark: MOVED, topicId: "deleted" })].map(markOver)).toEqual([
    undefined,
    MOVED,
    undefined,
  ]);
});

test("a commit to a mirrored topic moves the group, and keeps the last copied offset", () => {
  const markOver = (stored?: CommittedOffset) => markedCommit(at(7), { stored, isMirrored: true }).mark;
  const withoutCopy = { hasMoved: true, copiedOffset: -1 };
  expect([undefined, at(5), COPY].map(markOver)).toEqual([withoutCopy, withoutCopy, MOVED]);
});
