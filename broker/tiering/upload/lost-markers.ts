import type { AbortedTransaction } from "../../storage/producers/producer-state.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { BadObjectError } from "../../remote/format/bad-object.ts";
import { abortedBetween } from "../../remote/format/footer-codec.ts";
import type { Manifest, RemoteSegment } from "../../remote/format/manifest.ts";
import type { LeaderTerm } from "./leader-term.ts";
import type { SegmentUploader } from "../../remote/upload/segment-uploader.ts";

/**
 * The markers that a log lacks although the manifest is its prefix. Remote segments end at or below a last stable
 * offset, so every transaction that begins in them has ended, and its coordinator will not send the marker again.
 * Rejects with BadObjectError while a footer that may list such a transaction is unreadable: the object may return.
 */
export async function lostMarkers(
  { context, replica }: LeaderTerm,
  { manifest, segments }: { readonly manifest: Manifest; readonly segments: SegmentUploader },
): Promise<TransactionEnd[]> {
  const { log } = replica;
  const { endOffset, cleanedEnd } = manifest;
  // With a gap, the marker may be among the damaged records.
  if (manifest.segments.length === 0 || log.producers.gap !== null) return [];
  const open = [...log.producers.stored()].filter(({ openSince }) => openSince >= 0 && openSince < endOffset);
  if (open.length === 0) return [];
  const aborted: AbortedTransaction[] = [];
  const unreadable: RemoteSegment[] = [];
  for (const segment of manifest.segments.filter((one) => one.endOffset > log.producers.firstOpen)) {
    const footer = await segments.footerOf(segment);
    if (footer === null) unreadable.push(segment);
    else aborted.push(...abortedBetween(footer.index, { from: endOffset, to: endOffset }));
  }
  return open.map(({ batches, coordinatorEpoch, openSince }) => {
    const { producerId, epoch, lastOffset } = batches.at(-1)!;
    const { baseOffset } = manifest.segments.find((one) => one.endOffset > openSince)!;
    // Compaction and retention remove records with their entries. That matters only if the log has later records.
    const mayBeUnlisted = (baseOffset < cleanedEnd || openSince < baseOffset) && lastOffset >= endOffset;
    const isListed = aborted.some((one) => one.producerId === producerId && one.firstOffset >= openSince);
    const isCommit = !isListed && !mayBeUnlisted;
    const needed = unreadable.find((one) => one.endOffset > openSince);
    if (isCommit && needed !== undefined) {
      const defect = `is missing or damaged, and has the outcome of the transaction at offset ${openSince}`;
      throw new BadObjectError(context.keys.segment(replica, needed), defect);
    }
    return { producerId, producerEpoch: epoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), isCommit };
  });
}
