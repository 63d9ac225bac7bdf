import type { TopicId } from "#base/ids.ts";

/**
 * What a leader reported when it had committed a transaction's marker. If a lossy election discards the marker, this is
 * the evidence of which transaction it ended, and how (docs/adr/0052).
 */
export interface WrittenMarker {
  readonly topicId: TopicId;
  readonly partition: number;
  readonly isCommit: boolean;
  /** The transaction's first record; both are −1 if no transaction was open, as for a repeated marker. */
  readonly firstOffset: number;
  readonly firstLeaderEpoch: number;
  /** The high watermark and the leader epoch when the marker was committed. The next transaction starts after both. */
  readonly highWatermark: number;
  readonly leaderEpoch: number;
}

/** Every state record repeats the list, so it has markers of earlier transactions only up to this length. */
const WITH_EARLIER_MAX = 64;
/** Keeps a state record below 100 KB. */
const MARKERS_MAX = 2000;

/** The last marker of each partition, newest first. */
export function withMarkers(earlier: readonly WrittenMarker[], added: readonly WrittenMarker[]): WrittenMarker[] {
  if (added.length >= WITH_EARLIER_MAX) return added.slice(0, MARKERS_MAX);
  const kept = earlier.filter((marker) => markerIn(added, marker) === undefined);
  return [...added, ...kept].slice(0, WITH_EARLIER_MAX);
}

export interface Evidence {
  /** The last marker of a transactional id in each partition, as far as it is known. Absent: none. */
  readonly writtenMarkers?: readonly WrittenMarker[];
  /**
   * Set once the producer has aborted in version 1, and so kept its epoch. `dropped`: the list has lost a partition
   * since then, so a partition without an entry may have aborted records of this epoch.
   */
  readonly abortEvidence?: "listed" | "dropped" | undefined;
}

/** The evidence after a transaction whose leaders have reported `added`. Without room, the list is emptied. */
export function evidenceAfter(
  { writtenMarkers: earlier = [], abortEvidence }: Evidence,
  added: readonly WrittenMarker[],
  { isAbortInSameEpoch, hasRoom }: { readonly isAbortInSameEpoch: boolean; readonly hasRoom: boolean },
): Evidence {
  const writtenMarkers = hasRoom ? withMarkers(earlier, added) : [];
  if (abortEvidence === "dropped" || (abortEvidence === undefined && !isAbortInSameEpoch)) return { writtenMarkers };
  const needed = abortEvidence === undefined ? added : [...earlier, ...added];
  const listed = new Set(writtenMarkers.map(nameOf));
  return { writtenMarkers, abortEvidence: needed.every((one) => listed.has(nameOf(one))) ? "listed" : "dropped" };
}

const nameOf = ({ topicId, partition }: WrittenMarker): string => `${topicId} ${partition}`;

export const markerIn = (
  markers: readonly WrittenMarker[],
  at: Pick<WrittenMarker, "topicId" | "partition">,
): WrittenMarker | undefined =>
  markers.find(({ topicId, partition }) => partition === at.partition && topicId === at.topicId);
