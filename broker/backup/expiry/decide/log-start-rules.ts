import type { Offset, TopicId } from "#base/ids.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import type { Manifest, RemoteSegment } from "../../../remote/format/manifest.ts";
import type { FoundObject } from "../../../remote/store/list-all.ts";
import { isSettled } from "./boundary.ts";

/*
 * What expires in a tiered partition whose entry names no manifest of tiered storage, because its remote segments have
 * expired, or its uploads are behind or stopped. It is unknown which manifest is confirmed, so only deleted records are
 * garbage.
 *
 * Tiered storage may have caught up before its generation was purged, and a later restore point then names remote
 * segments of any age. So these rules also apply to a purged generation while `hasUnsettledUpload` or its topic is in
 * `topicsThatLeftTiering`.
 */

/** Whether a leader may have written the generation after the oldest restore point. */
export const hasUnsettledUpload = (objects: readonly FoundObject[], settledMs: number): boolean =>
  objects.some((one) => one.kind !== "claim" && !isSettled(one, { settledMs }));

/**
 * The topics that are tiered at the oldest restore point, and deleted or no longer tiered at the newest one. A listing
 * cannot replace this rule, because the manifest that a later restore point names may be missing or settled.
 */
export function topicsThatLeftTiering(metadata: Readonly<Record<"oldest" | "newest", BackupMetadata>>): Set<TopicId> {
  const tieredIn = ({ topics }: BackupMetadata): TopicId[] =>
    topics.filter(({ isTiered }) => isTiered).map(({ topicId }) => topicId);
  const stillTiered = new Set(tieredIn(metadata.newest));
  return new Set(tieredIn(metadata.oldest).filter((topicId) => !stillTiered.has(topicId)));
}

/**
 * The highest manifest, which is the anchor if it has no remote segments: no entry names it, but every later leader
 * continues it. Null if it is not settled, or if a claim follows it.
 */
export function emptyAnchorCandidate(objects: readonly FoundObject[], settledMs: number): FoundObject | null {
  const last = objects.findLast(({ kind }) => kind !== "segment");
  if (last?.kind !== "manifest" || !isSettled(last, { settledMs })) return null;
  // Within one leader epoch, the log start finds everything, and an idle partition needs no downloads.
  return objects.every(({ leaderEpoch }) => leaderEpoch === last.leaderEpoch) ? null : last;
}

/** The highest settled manifest always stays, because a leader continues it. Null if no other manifest is settled. */
export function settledManifests(
  objects: readonly FoundObject[],
  settledMs: number,
): { readonly highest: FoundObject; readonly earlier: readonly FoundObject[] } | null {
  const settled = objects.filter((one) => one.kind === "manifest" && isSettled(one, { settledMs }));
  return settled.length < 2 ? null : { highest: settled.at(-1)!, earlier: settled.slice(0, -1) };
}

/**
 * The remote segments that end at or below the log start, and below those of the highest manifest: the leader may not
 * have removed its expired remote segments from that manifest yet.
 */
export function deletedSegments(
  segments: readonly RemoteSegment[],
  { logStart, highest }: { readonly logStart: Offset; readonly highest: Manifest },
): RemoteSegment[] {
  const belowOffset = Math.min(logStart, highest.segments[0]?.baseOffset ?? highest.endOffset);
  return segments.filter(({ endOffset }) => endOffset <= belowOffset);
}
