import { higherOffset, lowerOffset, NO_EPOCH } from "#base/ids.ts";
import { encodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import { ProducerStates } from "../../storage/producers/producer-state.ts";
import { BadObjectError } from "../format/bad-object.ts";
import type { Manifest } from "../format/manifest.ts";
import { remoteStateOf } from "../format/manifest-codec.ts";
import { isSameManifest } from "../format/object-keys.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { isPrefixOf } from "./log-agreement.ts";
import type { ManifestSession } from "./manifest-session.ts";
import type { SegmentUploader } from "./segment-uploader.ts";

/**
 * The check of a leader whose row has `awaitsStore`. Afterwards the highest manifest is this leader's, and is a prefix
 * of its log. Resolves to false if the replica did not adopt the manifest.
 */
export async function checkStore(
  term: LeaderTerm,
  { session, segments }: { session: ManifestSession; segments: SegmentUploader },
): Promise<boolean> {
  const { replica, context } = term;
  session.close();
  const { manifest, damagedKey } = await session.claim();
  // The damaged manifest may name records that no replica has. Giving them up is an administrator's decision.
  if (damagedKey !== null) throw new BadObjectError(damagedKey, "is damaged");
  if (manifest === null || isPrefixOf(replica.log, manifest) || !isOfThisCluster(term, manifest)) {
    await session.open(manifest);
    await session.commit();
    return true;
  }
  // The log is discarded only for a manifest that this leader has confirmed.
  session.edit({ from: manifest, to: manifest });
  await session.commit();
  const confirmed = await session.confirmed();
  if (confirmed === null) return false;
  const { endOffset: offset, segments: entries } = confirmed;
  const producerSnapshot = (await segments.producersAfter(entries.at(-1))) ?? encodeSnapshot(new ProducerStates());
  term.check();
  const remote = remoteStateOf(confirmed);
  const deletedEnd = higherOffset(confirmed.logStart, lowerOffset(replica.start.propagated, offset));
  context.logger.warn("the leader lacks records that are in the object store; restarting its log after them", {
    ...term.names,
    logEnd: replica.log.logEnd,
    manifestEnd: offset,
  });
  const logStart = higherOffset(deletedEnd, remote.startOffset);
  return await replica.adoptRemote({ offset, logStart, remote, producerSnapshot });
}

/**
 * An inherited generation may have the records that the original wrote after this cluster was copied from it. So its
 * manifest replaces a log only if the replica's own state names it, or if the replica has nothing at all.
 */
function isOfThisCluster({ replica: { log }, tiering, leaderEpoch }: LeaderTerm, manifest: Manifest): boolean {
  if (manifest.id.generation === tiering.generation) return true;
  if ((manifest.epochs.at(-1)?.epoch ?? NO_EPOCH) >= leaderEpoch) return false;
  return log.remote === null ? log.logEnd === 0 : isSameManifest(log.remote.manifest, manifest.id);
}
