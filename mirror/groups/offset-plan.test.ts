import { expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { ListedGroup } from "./coordinators.ts";
import { awaitedFor } from "./group-wait.ts";
import { type GroupPlan, type GroupReading, type Logs, planGroup, type TargetOffset } from "./offset-plan.ts";

const EMPTY: ListedGroup = { kind: "classic", hasMembers: false, hadMembers: false };
const USED = { inTarget: { ...EMPTY, hadMembers: true } };
const SHARE: ListedGroup = { ...EMPTY, kind: "share" };
const SHARES = { inSource: SHARE, inTarget: SHARE };
const TOPIC = { topicId: "a" as TopicId, isPromoted: false };
const PROMOTED = { ...TOPIC, isPromoted: true };
const ENDS = new Map([["t/0", 200n]]);
const LOGS: Logs = {
  topics: new Map([
    ["t", TOPIC],
    ["a", PROMOTED],
    ["b", PROMOTED],
  ]),
  target: new Map([["t/0", { logStart: 0, highWatermark: 100, logEnd: 110 }]]),
  sourceEndsBefore: ENDS,
  sourceEndsAfter: ENDS,
};

const at = (offset: bigint): TargetOffset => ({ topic: "t", partition: 0, offset });
const copy = (offset: bigint): TargetOffset => ({ ...at(offset), mark: { hasMoved: false, copiedOffset: offset } });
const moved = (offset: bigint, copiedOffset: bigint) => ({ ...at(offset), mark: { hasMoved: true, copiedOffset } });

function planOf(source: bigint | null, stored: TargetOffset | null, more: Partial<GroupReading> = {}): GroupPlan {
  const target = { hasMoved: false, offsets: stored === null ? [] : [stored] };
  const reading = { id: "g", inSource: EMPTY, inTarget: EMPTY, source: source === null ? [] : [at(source)], target };
  return planGroup({ ...reading, ...more }, LOGS);
}

/** The state, the written offsets, and the reasons of the issues that need an action. */
function outcome(...args: Parameters<typeof planOf>): unknown[] {
  const { state, writes, issues } = planOf(...args);
  return [state, ...writes.map(({ offset }) => offset), ...issues.flatMap((one) => (one.isExpected ? [] : one.reason))];
}

test("a copy follows commits and resets, although the group once had members", () => {
  expect(outcome(20n, copy(20n), USED)).toEqual(["followed"]);
  expect(outcome(90n, copy(20n), USED)).toEqual(["followed", 90n]);
  expect(outcome(5n, copy(20n), USED)).toEqual(["followed", 5n]);
  expect(outcome(20n, { ...copy(20n), metadata: "old" })).toEqual(["followed", 20n]);
});

test("an offset that the source no longer has is kept and reported, and blocks no promotion", () => {
  for (const plan of [planOf(null, copy(20n)), planOf(null, at(20n)), planOf(null, copy(20n), SHARES)]) {
    const issues = [{ reason: "SourceOffsetsDeleted", isExpected: true }];
    expect(plan).toMatchObject({ state: "followed", writes: [], pending: [], issues });
  }
});

test("a group without offsets in the source does not count as copied", () => {
  const compared = { groups: [planOf(null, copy(20n))], issues: [], transientIssues: [], plans: [], topics: [] };
  expect(() => awaitedFor("g", compared)).toThrow("has no offsets in the source");
});

test("an offset is limited to the target's records, but a trailing high watermark rewinds nothing", () => {
  expect(outcome(150n, null)).toEqual(["followed", 100n]);
  expect(outcome(150n, copy(105n))).toEqual(["followed"]);
  expect(outcome(150n, copy(140n))).toEqual(["followed", 110n]);
});

test("an offset without a mark is never lowered, and the difference is reported", () => {
  expect(outcome(20n, at(20n))).toEqual(["followed", 20n]);
  expect(outcome(30n, at(20n))).toEqual(["followed", 30n]);
  expect(outcome(5n, at(20n))).toEqual(["blocked", "UnmarkedOffsetsDiffer"]);
});

test("a group that may have moved before the upgrade is not changed", () => {
  expect(outcome(30n, at(20n), USED)).toEqual(["blocked", "UnmarkedOffsetsDiffer"]);
  expect(outcome(5n, { ...at(20n), leaderEpoch: 0 })).toEqual(["moved"]);
});

test("a commit in the source after the move is reported, also below the target's offset", () => {
  expect([outcome(20n, moved(50n, 20n)), outcome(null, moved(50n, 20n))]).toEqual([["moved"], ["moved"]]);
  const reported = ["moved", "SourceCommittedAfterMove"];
  expect([outcome(21n, moved(50n, 20n)), outcome(0n, moved(50n, 20n))]).toEqual([reported, reported]);
  expect(outcome(50n, moved(50n, 20n))).toEqual(reported);
  expect(outcome(20n, null, { inTarget: { ...EMPTY, hasMembers: true } })).toEqual(reported);
  expect(outcome(20n, moved(50n, -1n), { inSource: { ...EMPTY, hasMembers: true } })).toEqual(reported);
});

test("a share group is lowered only from the start offset that its mark names", () => {
  expect(outcome(5n, copy(20n), SHARES)).toEqual(["followed", 5n]);
  expect(outcome(20n, { ...copy(20n), offset: 30n }, SHARES)).toEqual(["blocked", "UnmarkedOffsetsDiffer"]);
});

test("what cannot be copied of a share group is reported", () => {
  expect(outcome(5n, copy(20n), { inSource: SHARE })).toEqual(["blocked", "GroupTypeDiffers"]);
  const source = [{ ...at(20n), lag: 1 }];
  expect(outcome(20n, copy(20n), { ...SHARES, source })).toEqual(["followed", "ShareRecordsRedelivered"]);
});

test("a group whose topics are all promoted counts as moved", () => {
  const plan = planOf(null, { ...copy(20n), topic: "a" }, { source: [{ ...at(20n), topic: "a" }] });
  expect(plan).toMatchObject({ state: "moved", issues: [{ reason: "GroupMoved" }] });
});

test("a commit for one promoted topic does not hide the deleted offsets of another", () => {
  const offsets = [
    { ...moved(50n, 20n), topic: "a" },
    { ...copy(20n), topic: "b" },
  ];
  const plan = planOf(null, null, { target: { hasMoved: false, offsets } });
  expect(plan.issues).toMatchObject([{ reason: "SourceOffsetsDeleted", topic: "b" }]);
  const compared = { groups: [plan], issues: [], transientIssues: [], plans: [], topics: [] };
  expect(() => awaitedFor("g", compared)).toThrow("has no offsets in the source");
});
