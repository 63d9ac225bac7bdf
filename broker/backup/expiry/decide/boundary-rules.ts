import { assert } from "#base/assert.ts";
import type { ManifestId } from "../../../storage/remote/remote-state.ts";
import { compareNames } from "../../../remote/format/object-keys.ts";
import type { FoundObject } from "../../../remote/store/list-all.ts";
import type { NamedInPartition } from "../../catalog/named-objects.ts";
import type { PartitionBackup } from "../../format/restore-point.ts";
import { PERIOD_MAX_MS, SETTLE_MAX_MS } from "../retained.ts";
import { type Boundary, isOfEndedTerm, isSettled, precedesAnchor } from "./boundary.ts";

/*
 * What expires in a generation that has a boundary. An object that a retained restore point names always stays, and so
 * does everything that does not precede the anchor, if there is one.
 *
 * | object                          | expires if                                                      |
 * |---------------------------------|-----------------------------------------------------------------|
 * | manifest                        | it precedes the anchor; without an anchor, it is settled        |
 * | claim                           | its term has ended, unless the generation is purged             |
 * | remote segment of an ended term | always                                                          |
 * | remote segment of a live term   | a manifest of backup supersedes it, or an expired one names it  |
 */

/** One partition and generation. */
export interface Listing {
  readonly boundary: Boundary;
  /** In the order of their keys. */
  readonly objects: readonly FoundObject[];
}

/** The remote segments that no retained restore point names, and that may expire. */
export interface UnnamedSegments {
  /** Of ended terms. They expire. */
  readonly orphans: readonly FoundObject[];
  /** Of a live term of backup. They expire. */
  readonly superseded: readonly FoundObject[];
  /** Of a live term. Each was dropped if an expired manifest names it, and may otherwise belong to a rewrite. */
  readonly undecided: readonly FoundObject[];
}

/** Without an anchor, the oldest restore point names no manifest of the generation, so no settled one is needed. */
const isExpiredManifest = (manifest: FoundObject, boundary: Boundary): boolean =>
  boundary.kind === "anchored" ? precedesAnchor(manifest, boundary) : isSettled(manifest, boundary);

/** Only the purger knows when the claims of a purged generation no longer fence a leader. */
const isExpiredClaim = (claim: FoundObject, boundary: Boundary): boolean =>
  boundary.use !== "purged" && isOfEndedTerm(claim, boundary);

/** The expired manifests and claims, oldest first. `kept` has the keys of the retained restore points' manifests. */
export const expiredManifestsAndClaims = (
  { boundary, objects }: Listing,
  kept: ReadonlyMap<string, ManifestId>,
): FoundObject[] =>
  objects.filter((one) => {
    if (one.kind === "segment" || kept.has(one.key)) return false;
    return one.kind === "claim" ? isExpiredClaim(one, boundary) : isExpiredManifest(one, boundary);
  });

/**
 * Whether a pass looks for garbage although no manifest or claim has expired. An idle partition must need no downloads.
 * A wrong answer costs downloads or delays a deletion, but never deletes more.
 */
export function mayHaveUnnamedSegments({ boundary, objects }: Listing): boolean {
  const ended = objects.filter((one) => isOfEndedTerm(one, boundary));
  const hasEndedSegment = ended.some(({ kind }) => kind === "segment");
  if (boundary.kind !== "anchored") return hasEndedSegment;
  const { use, anchorMs, settledMs } = boundary;
  // A manifest may follow an abandoned upload without replacing an earlier manifest. The first passes check that.
  const isNewAnchor = use === "backup" && anchorMs > settledMs - 2 * PERIOD_MAX_MS;
  // An earlier leader's last uploads may settle only after the last manifest has expired.
  const hasLateUpload = ended.some(({ modifiedMs }) => modifiedMs > anchorMs - SETTLE_MAX_MS);
  return isNewAnchor || (hasEndedSegment && hasLateUpload);
}

/**
 * The key of a named remote segment with undeleted records that is missing or has the wrong size. In tiered storage,
 * an object that no manifest names may then be the last copy of those records (docs/adr/0048).
 */
export function lostSegmentKey(
  { objects }: Listing,
  { named, entries }: { readonly named: NamedInPartition; readonly entries: readonly PartitionBackup[] },
): string | null {
  assert(entries.length > 0, "a restore point has the log start of a tiered partition whose objects expire");
  const logStart = Math.max(...entries.map((entry) => entry.logStart));
  const storedBytes = new Map(objects.map(({ key, sizeBytes }) => [key, sizeBytes]));
  for (const [key, { generation, endOffset, sizeBytes, footerBytes }] of named.segments) {
    const isNeeded = generation === objects[0]!.generation && endOffset > logStart;
    if (isNeeded && storedBytes.get(key) !== sizeBytes + footerBytes) return key;
  }
  return null;
}

/**
 * Backup has no rewrites beside its uploads, so its writer has added every earlier upload to `manifest`, dropped it or
 * abandoned it. Sequences are comparable only for one writer.
 */
const isSupersededBy = (segment: FoundObject, manifest: ManifestId | undefined): boolean =>
  segment.writer === manifest?.writer && compareNames(segment, manifest) < 0;

export function unnamedSegments(
  { boundary, objects }: Listing,
  { named, expired }: { readonly named: NamedInPartition; readonly expired: readonly FoundObject[] },
): UnnamedSegments {
  const unnamed = objects.filter((one) => one.kind === "segment" && !named.has(one));
  const orphans = unnamed.filter((one) => isOfEndedTerm(one, boundary));
  const ofLiveTerm = unnamed.filter((one) => !isOfEndedTerm(one, boundary));
  // A later restore point may name whatever follows the anchor.
  const older = boundary.kind === "anchored" ? ofLiveTerm.filter((one) => precedesAnchor(one, boundary)) : ofLiveTerm;
  if (boundary.use !== "backup") return { orphans, superseded: [], undecided: older };
  const last = boundary.kind === "anchored" ? boundary.anchor : expired.at(-1);
  const superseded = older.filter((one) => isSupersededBy(one, last));
  return { orphans, superseded, undecided: older.filter((one) => !isSupersededBy(one, last)) };
}

/** A later pass finds dropped remote segments only through the manifests that name them, so those are deleted last. */
export function inDeletionOrder(
  { boundary }: Listing,
  found: { readonly named: NamedInPartition; readonly segments: FoundObject[]; readonly expired: FoundObject[] },
): FoundObject[] {
  const { named, segments, expired } = found;
  // An unreadable manifest keeps the remote segments that precede it, and therefore their manifests too.
  const garbage = [...segments, ...expired.filter((one) => !named.has(one))];
  for (const one of garbage) {
    assert(!named.has(one), "expiry keeps what a retained restore point may name");
    assert(one.kind !== "claim" || boundary.use !== "purged", "expiry keeps the claims of a purged generation");
    assert(
      boundary.kind !== "anchored" || precedesAnchor(one, boundary),
      "expiry keeps the anchor and what follows it",
    );
  }
  return garbage;
}
