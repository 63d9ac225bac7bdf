import type { MirroredTopic } from "../../client/admin/mirror-status.ts";
import type { Committed } from "../../client/group-offsets.ts";
import { topicPartitionKey } from "../../client/topic-partition.ts";

/** One group's offsets of the mirrored partitions. Maps are by `topicPartitionKey`. */
export interface GroupOffsets {
  readonly source: readonly Committed[];
  readonly target: readonly Committed[];
  /** What this process has committed. It is empty after a restart. */
  readonly written: ReadonlyMap<string, bigint>;
  /** Whether a consumer has ever joined the group in the target. */
  readonly hadMembers: boolean;
}

/**
 * Whether a client has committed in the target. The mirror commits without a leader epoch, and never joins the group.
 * An offset that this process did not write counts as a copy only if replacing it would not rewind the group.
 */
export function hasMoved({ source, target, written, hadMembers }: GroupOffsets): boolean {
  const originals = new Map(source.map((one) => [topicPartitionKey(one), one.offset]));
  return target.some(({ offset, leaderEpoch = -1, ...place }) => {
    if (hadMembers || leaderEpoch >= 0) return true;
    const [own, original] = [written.get(topicPartitionKey(place)), originals.get(topicPartitionKey(place))];
    if (offset === own) return false;
    return offset < (own ?? offset) || offset > (original ?? offset);
  });
}

/** The source's offsets as the target can have them. Partitions without a known high watermark are omitted. */
export const limitedOffsets = (source: readonly Committed[], ends: ReadonlyMap<string, bigint>): Committed[] =>
  source.flatMap(({ leaderEpoch: _, ...one }) => {
    const end = ends.get(topicPartitionKey(one));
    return end === undefined ? [] : [{ ...one, offset: one.offset < end ? one.offset : end }];
  });

/** The offsets to commit in a group that has not moved. Only an offset that this process wrote is ever lowered. */
export function changedOffsets(wanted: readonly Committed[], { target, written }: GroupOffsets): Committed[] {
  const currents = new Map(target.map((one) => [topicPartitionKey(one), one]));
  return wanted.filter((one) => {
    const current = currents.get(topicPartitionKey(one));
    if (current === undefined || one.offset > current.offset) return true;
    if (one.offset < current.offset) return written.get(topicPartitionKey(one)) === current.offset;
    return (one.metadata ?? "") !== (current.metadata ?? "");
  });
}

/** What this process has committed for a group, by `topicPartitionKey`. */
export interface Commits {
  readonly written: ReadonlyMap<string, bigint>;
  /** The offsets of a commit that has failed, and may still have been applied. */
  readonly uncertain: readonly Committed[];
}

export const withOffsets = (written: Commits["written"], offsets: readonly Committed[]): Map<string, bigint> =>
  new Map([...written, ...offsets.map((one) => [topicPartitionKey(one), one.offset] as const)]);

/** `GroupOffsets.written`. The target's offsets show whether a failed commit was applied. */
export function writtenOffsets({ written, uncertain }: Commits, target: readonly Committed[]): Map<string, bigint> {
  const currents = withOffsets(new Map(), target);
  const applied = uncertain.filter((one) => currents.get(topicPartitionKey(one)) === one.offset);
  return withOffsets(written, applied);
}

/** Whether the topic's high watermarks omit no offset and lower none, as the last copy before a promotion requires. */
export const hasFinalEnds = ({ partitions, partitionCount }: MirroredTopic): boolean =>
  partitions.length === partitionCount && partitions.every(({ highWatermark, logEnd }) => highWatermark === logEnd);
