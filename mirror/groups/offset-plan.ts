import { assert } from "#base/assert.ts";
import type { TopicId } from "#base/ids.ts";
import type { MirrorIssue } from "#contract/mirror-report.ts";
import type { GroupOffset } from "../../client/admin/group-admin.ts";
import type { Committed } from "../../client/group-offsets.ts";
import { byTopicAndNumber, type TopicPartition, topicPartitionKey } from "../../client/topic-partition.ts";
import type { ListedGroup } from "./coordinators.ts";
import type { GroupComparison, OffsetPair } from "./group-comparison.ts";
import { asExpected, type DifferenceReason, differenceIssues, movedIssue } from "./group-issues.ts";
import { type SharePosition, sharePosition } from "./share-position.ts";

const NO_OFFSET = -1n;

export interface TargetOffset extends Committed {
  /** Absent if version 0.4.0 wrote the offset. `copiedOffset` is the last one that a mirror copied, or −1. */
  readonly mark?: { readonly hasMoved: boolean; readonly copiedOffset: bigint };
}

export interface TargetGroup {
  readonly hasMoved: boolean;
  readonly offsets: readonly TargetOffset[];
}

/** One group as both clusters have it. */
export interface GroupReading {
  readonly id: string;
  readonly inSource: ListedGroup | undefined;
  readonly inTarget: ListedGroup | undefined;
  readonly source: readonly GroupOffset[];
  readonly target: TargetGroup;
}

interface ComparedTopic {
  readonly topicId: TopicId;
  readonly isPromoted: boolean;
}

/** The compared topics. The other maps are by `topicPartitionKey`, and omit partitions without a leader. */
export interface Logs {
  readonly topics: ReadonlyMap<string, ComparedTopic>;
  readonly target: ReadonlyMap<string, Readonly<Record<"logStart" | "highWatermark" | "logEnd", number>>>;
  /** From before and after the groups were read, for the partitions that need them. */
  readonly sourceEndsBefore: ReadonlyMap<string, bigint>;
  readonly sourceEndsAfter: ReadonlyMap<string, bigint>;
}

/** An entry of a CommitMirroredOffsets request. */
export interface OffsetWrite extends TopicPartition {
  readonly topicId: TopicId;
  readonly expectedOffset: bigint;
  readonly offset: bigint;
  readonly metadata: string;
}

export interface GroupPlan extends GroupComparison {
  readonly writes: readonly OffsetWrite[];
  readonly reading: GroupReading;
}

/** One partition of a group. */
interface Row extends OffsetPair {
  /** What the target should have once it has all records. */
  readonly wanted: bigint;
  readonly metadata: string;
  readonly isEqual: boolean;
  readonly stored: TargetOffset | undefined;
  /** Whether the target's offset is proven to be the mirror's copy. */
  readonly isCopy: boolean;
  readonly redelivery: SharePosition["redelivery"];
}

const lower = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const pairOf = ({ topic, partition, source, target }: Row): OffsetPair => ({ topic, partition, source, target });

/** Compares a group's offsets, and says what the mirror writes. */
export function planGroup(reading: GroupReading, logs: Logs): GroupPlan {
  const { id, inSource, inTarget, target } = reading;
  const kind = (inSource ?? inTarget)?.kind ?? "classic";
  const isShare = kind === "share";
  const all = rowsOf(reading, logs, isShare);
  const { promoted = [], rows = [] } = Object.groupBy(all, ({ topic }) =>
    logs.topics.get(topic)!.isPromoted ? "promoted" : "rows",
  );
  const hasTargetMembers = inTarget?.hasMembers === true;
  const members = { hasSourceMembers: inSource?.hasMembers === true, hasTargetMembers };
  const unchanged = { id, kind, ...members, offsets: all.map(pairOf), pending: [], writes: [], reading };
  if (inTarget !== undefined && (inTarget.kind === "share") !== isShare) {
    const missing = all.filter(({ source }) => source !== null);
    return { ...unchanged, state: "blocked", issues: differenceIssues(id, "GroupTypeDiffers", missing) };
  }
  const lateIssues = (among: readonly Row[]): MirrorIssue[] => {
    const late = among.filter((row) => hasLateCommit(row, inSource));
    return differenceIssues(id, "SourceCommittedAfterMove", late);
  };
  // No mirror commits a leader epoch.
  const hasClientCommit = rows.some(({ stored }) => stored?.mark?.hasMoved || (stored?.leaderEpoch ?? -1) >= 0);
  const hasMovedFully = target.hasMoved || hasTargetMembers || hasClientCommit;
  const committedTopics = new Set(promoted.flatMap((row) => (row.target !== null && !row.isCopy ? row.topic : [])));
  const unmoved = hasMovedFully ? [] : all.filter(({ topic }) => !committedTopics.has(topic));
  if (hasMovedFully || (rows.length === 0 && promoted.length > 0)) {
    const issues = [...followedIssues(reading, unmoved), ...lateIssues(all)];
    const isClean = issues.length === 0 && all.some(({ source }) => source !== null);
    return { ...unchanged, state: "moved", issues: isClean ? [movedIssue(id)] : issues };
  }
  const unmarked = rows.filter((row) => row.target !== null && !row.isCopy);
  if (unmarked.some((row) => inTarget?.hadMembers || (row.source !== null && row.target! > row.wanted))) {
    const different = rows.filter(({ isEqual, source }) => !isEqual && source !== null);
    const issues = [...differenceIssues(id, "UnmarkedOffsetsDiffer", different), ...lateIssues(promoted)];
    return { ...unchanged, state: "blocked", issues };
  }
  // No offset is deleted: a source that has lost its offsets responds like one that has deleted them.
  const followed = rows.filter(({ source }) => source !== null);
  return {
    ...unchanged,
    state: "followed",
    pending: followed.filter(({ isEqual }) => !isEqual).map(pairOf),
    writes: followed.flatMap((row) => writeOf(row, logs, { isShare }) ?? []),
    issues: [...followedIssues(reading, unmoved), ...lateIssues(promoted)],
  };
}

function rowsOf({ source, target }: GroupReading, logs: Logs, isShare: boolean): Row[] {
  const originals = new Map(source.map((one) => [topicPartitionKey(one), one]));
  const currents = new Map(target.offsets.map((one) => [topicPartitionKey(one), one]));
  const rows = [...new Map<string, Committed>([...currents, ...originals])].flatMap(([key, { topic, partition }]) => {
    const [original, stored] = [originals.get(key), currents.get(key)];
    const current = stored?.offset ?? NO_OFFSET;
    if (!logs.topics.has(topic) || (original === undefined && current < 0n)) return [];
    const copiedOffset = stored?.mark?.copiedOffset ?? NO_OFFSET;
    const position = isShare && original !== undefined ? positionOf(original, logs, copiedOffset) : undefined;
    const offset = (position ?? original)?.offset ?? NO_OFFSET;
    const wanted = lower(offset, logs.sourceEndsAfter.get(key) ?? offset);
    const metadata = original?.metadata ?? "";
    const pair = { topic, partition, source: offset < 0n ? null : offset, target: current < 0n ? null : current };
    const isEqual = current === wanted && metadata === (stored?.metadata ?? "");
    const isCopy = stored?.mark?.hasMoved === false && copiedOffset === current;
    const redelivery = position?.redelivery ?? "none";
    return [{ ...pair, wanted, metadata, stored, isEqual, isCopy, redelivery }];
  });
  return rows.sort(byTopicAndNumber);
}

export function positionOf(original: GroupOffset, logs: Logs, copiedOffset: bigint): SharePosition {
  const key = topicPartitionKey(original);
  const [endBefore, endAfter] = [logs.sourceEndsBefore.get(key), logs.sourceEndsAfter.get(key)];
  if (endBefore === undefined || endAfter === undefined) return { offset: original.offset, redelivery: "possible" };
  const logStart = BigInt(logs.target.get(key)?.logStart ?? 0);
  return sharePosition(original, { endBefore, endAfter, logStart, copiedOffset });
}

/** Whether the source's offset has changed since the last copy. */
function hasLateCommit({ source, target, wanted, stored }: Row, inSource: ListedGroup | undefined): boolean {
  if (source === null) return false;
  const copiedOffset = stored?.mark?.copiedOffset ?? NO_OFFSET;
  // Without a copy, a lower offset may be from before the move, unless the group still runs in the source.
  if (copiedOffset < 0n) return inSource?.hasMembers ? wanted !== target : wanted > (target ?? NO_OFFSET);
  // A drained share group was copied with an offset above its stored one.
  return inSource?.kind === "share" ? wanted > copiedOffset : wanted !== copiedOffset;
}

function writeOf(row: Row, logs: Logs, group: { isShare: boolean }): OffsetWrite | null {
  const { topic, partition, wanted, metadata, stored, isCopy } = row;
  const log = logs.target.get(topicPartitionKey(row));
  if (log === undefined) return null;
  const current = row.target ?? NO_OFFSET;
  // The high watermark of a new leader can be behind for a moment, which is no reason to rewind a group.
  const offset = lower(wanted, BigInt(Math.max(log.highWatermark, Math.min(Number(current), log.logEnd))));
  if (offset < current && !isCopy) return null;
  // An equal offset is written for its mark. That would discard a share group's acknowledgements.
  const needsMark = !isCopy && !group.isShare;
  if (offset === current && metadata === (stored?.metadata ?? "") && !needsMark) return null;
  assert(stored?.mark?.hasMoved !== true, "the mirror never changes a group that has moved");
  const expectedOffset = expectedOffsetOf(stored, group.isShare);
  return { topic, partition, topicId: logs.topics.get(topic)!.topicId, expectedOffset, offset, metadata };
}

export const expectedOffsetOf = (stored: TargetOffset | undefined, isShare: boolean): bigint =>
  (isShare ? stored?.mark?.copiedOffset : stored?.offset) ?? NO_OFFSET;

function followedIssues({ id, inSource }: GroupReading, rows: readonly Row[]): MirrorIssue[] {
  const where = (reason: DifferenceReason, matches: (row: Row) => boolean): MirrorIssue[] =>
    differenceIssues(id, reason, rows.filter(matches));
  // Running consumers always have records in flight.
  const certain = where("ShareRecordsRedelivered", (row) => row.redelivery === "certain" && !inSource?.hasMembers);
  const possible = where("ShareRecordsRedelivered", ({ redelivery }) => redelivery !== "none");
  return [
    ...where("SourceOffsetsDeleted", ({ source }) => source === null).map(asExpected),
    ...where("OffsetBeyondEnd", ({ source, wanted }) => source !== null && wanted < source).map(asExpected),
    ...(certain.length > 0 ? certain : possible.map(asExpected)),
  ];
}
