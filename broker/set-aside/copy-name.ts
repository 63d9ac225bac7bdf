import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";

/**
 * Describes one copy of set-aside records: a directory of segment files at the top of the data directory. The
 * directory's name is the whole description, so a single rename creates a copy, even on a full disk (docs/adr/0053).
 */
export interface CopyName {
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
  /** The files may have earlier records, which are deleted. */
  readonly from: Offset;
  /** Exclusive. −1 if the log could not be opened. */
  readonly to: Offset;
  /** The leader epochs of the records before `from` and before `to`; −1 if unknown. */
  readonly epochBefore: LeaderEpoch;
  readonly lastEpoch: LeaderEpoch;
  /** Unix time at which the records were set aside. */
  readonly atMs: number;
  /**
   * `pending`: not reported, because the partition may still have the records.
   * `unreplayed`: pending, and from a write-ahead log. The log may have truncated the records, so they never return.
   */
  readonly reason: "truncated" | "removed" | "pending" | "unreplayed";
}

const NAME =
  /^set-aside\.([^.]+)\.(\d+)\.(\d+)\.(-1|\d+)\.(-1|\d+)\.(-1|\d+)\.(\d+)\.(truncated|removed|pending|unreplayed)$/;

/** It does not end in `-<number>`, so no version takes it for a partition. */
export const directoryOf = ({ topicId, partition, from, to, epochBefore, lastEpoch, atMs, reason }: CopyName): string =>
  ["set-aside", topicId, partition, from, to, epochBefore, lastEpoch, atMs, reason].join(".");

/** The name of a copy that is being written or deleted. Every version deletes such a directory when it starts. */
export const temporaryOf = (name: CopyName): string => `${directoryOf(name)}-delete`;

/** Null for any other entry of the data directory. */
export function parseDirectory(directory: string): CopyName | null {
  const match = NAME.exec(directory);
  if (match === null) return null;
  const [partition, from, to, epochBefore, lastEpoch, atMs] = match.slice(2, 8).map(Number);
  const name = { topicId: match[1], partition, from, to, epochBefore, lastEpoch, atMs, reason: match[8] } as CopyName;
  return directoryOf(name) === directory ? name : null;
}
