import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset } from "#base/ids.ts";
import { BadObjectError } from "../../remote/format/bad-object.ts";
import type { Manifest } from "../../remote/format/manifest.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { type FoundObject, listAll, manifestsAmong } from "../../remote/store/list-all.ts";
import { type Draft, emptyDraft, withSegments } from "../../remote/upload/draft-state.ts";
import { FencedError } from "./fencing.ts";
import { type FilledDraft, fillGaps } from "./gap-filling.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { commonEnd } from "../../remote/upload/log-agreement.ts";

/** The manifest that a leader finds after its claim. */
export interface Predecessor {
  /** Null if the partition has no readable manifest. */
  readonly manifest: Manifest | null;
  /** The key of a newer manifest that is damaged. */
  readonly damagedKey: string | null;
}

/**
 * The highest readable manifest among `listed`; if there is none, that of the newest inherited generation, or else that
 * of the restore point.
 */
export async function findPredecessor(term: LeaderTerm, listed: readonly FoundObject[]): Promise<Predecessor> {
  const { context, replica, tiering } = term;
  const own = await highestOf(term, listed);
  if (own.manifest !== null) return own;
  for (const generation of tiering.inherits) {
    const found = await listAll(context, { prefix: context.keys.manifestsPrefix(replica, generation) });
    const { manifest } = await highestOf(term, manifestsAmong(found));
    if (manifest !== null) return { ...own, manifest: await bestInherited(term, manifest) };
  }
  const { remote } = replica.log;
  if (remote === null || !term.isOfSource(remote.manifest)) return own;
  const restored = await context.manifests.read(replica, remote.manifest);
  // A manifest with holes in its place would hide that the restore is incomplete.
  if (typeof restored === "string") {
    throw new BadObjectError(context.keys.manifest(replica, remote.manifest), `is ${restored}`);
  }
  return { ...own, manifest: { ...restored, cleanedEnd: remote.cleanedEnd } };
}

async function highestOf(term: LeaderTerm, listed: readonly FoundObject[]): Promise<Predecessor> {
  const { context, tiering } = term;
  let damagedKey: string | null = null;
  for (const id of listed.toReversed()) {
    const manifest = await context.manifests.read(term.replica, id);
    // A later leader has deleted it, or the owner of an inherited generation has.
    if (manifest === "missing") continue;
    if (manifest === "damaged") {
      context.figures.badObjects++;
      context.logger.warn("manifest in the object store is damaged", { ...term.names, key: id.key });
      damagedKey ??= id.key;
    } else if (manifest.tieringEpoch === tiering.epoch) return { manifest, damagedKey };
  }
  return { manifest: null, damagedKey };
}

/**
 * The highest manifest names the objects that last longest. But the generation's owner may have deleted or compacted
 * what this cluster needs, and may have gone on with other records. Only the replica's own state rules that out.
 */
async function bestInherited(term: LeaderTerm, highest: Manifest): Promise<Manifest> {
  const { replica } = term;
  const { remote, logStart } = replica.log;
  if (remote === null || remote.manifest.generation !== highest.id.generation) return highest;
  if (isSameManifest(remote.manifest, highest.id)) return highest;
  const isComplete =
    (highest.segments[0]?.baseOffset ?? highest.endOffset) <= logStart &&
    highest.cleanedEnd <= remote.endOffset &&
    highest.segments.some(({ endOffset }) => endOffset === remote.endOffset);
  if (isComplete && replica.state !== "checkingStore") return highest;
  const own = await term.context.manifests.read(replica, remote.manifest);
  return typeof own === "string" ? highest : own;
}

/** The leader's first draft: the part of its predecessor that agrees with the log. Throws FencedError. */
export async function continueFrom(term: LeaderTerm, manifest: Manifest | null): Promise<FilledDraft> {
  const { remote } = term.replica.log;
  const isOwn = manifest?.id.generation === term.tiering.generation;
  let draft = emptyDraft(FIRST_OFFSET);
  if (manifest !== null) draft = isOwn ? ownPrefix(term, manifest) : inheritedPrefix(term, manifest);
  const cleanedEnd = remote?.cleanedEnd ?? FIRST_OFFSET;
  // A manifest from before the last compaction names objects that were replaced.
  if (draft.cleanedEnd < cleanedEnd) draft = emptyDraft(draft.logStart);
  const filled = await fillGaps(term, draft);
  const next = { ...filled.draft, cleanedEnd: higherOffset(filled.draft.cleanedEnd, cleanedEnd) };
  return { ...filled, draft: withSegments(next, next.segments) };
}

function ownPrefix(term: LeaderTerm, manifest: Manifest): Draft {
  const { log, row } = term.replica;
  const end = commonEnd(log, manifest);
  if (end === manifest.endOffset) return manifest;
  const fields = { ...term.names, commonEnd: end, manifestEnd: manifest.endOffset };
  if (manifest.endOffset <= log.logStart) return prefix(manifest, end);
  // Without a lossy election, no leader of this cluster can have uploaded records that this leader lacks.
  if (!term.isLossy && row.lossyEpoch === undefined) {
    throw new FencedError(term.leaderEpoch, `the object store has other records than the log from offset ${end} on`);
  }
  term.context.logger.warn("the object store has records that the leader lacks; they are no longer served", fields);
  return prefix(manifest, end);
}

/**
 * A copy of a cluster and its original give the same leader epochs to different records, so epochs prove nothing above
 * the replica's own state. The original's log start does not apply to the copy either.
 */
function inheritedPrefix({ replica: { log } }: LeaderTerm, manifest: Manifest): Draft {
  const lost = log.damage.firstFrom(log.logStart);
  const lostEnd = lost !== undefined && lost.from <= log.localStart ? lost.to : FIRST_OFFSET;
  const neededEnd = higherOffset(higherOffset(log.remote?.endOffset ?? FIRST_OFFSET, log.localStart), lostEnd);
  const lastNeeded = manifest.segments.findLast(({ baseOffset }) => baseOffset < neededEnd);
  // A remote segment that reaches beyond the state is taken only if the log cannot supply its records.
  const isLocal = lastNeeded !== undefined && lastNeeded.baseOffset >= higherOffset(log.localStart, lostEnd);
  const trustedEnd = isLocal || lastNeeded === undefined ? neededEnd : lastNeeded.endOffset;
  const end = lowerOffset(commonEnd(log, manifest), trustedEnd);
  return prefix({ ...manifest, logStart: lowerOffset(manifest.logStart, log.logStart) }, end);
}

const prefix = (manifest: Manifest, end: Offset): Draft =>
  withSegments(
    { ...manifest, logStart: lowerOffset(manifest.logStart, end) },
    manifest.segments.filter(({ endOffset }) => endOffset <= end),
  );
