import type { TransactionEnd } from "../../wire/records/end-marker.ts";
import { abortedBetween } from "../format/footer-codec.ts";
import type { Manifest } from "../format/manifest.ts";
import type { LeaderTerm } from "./leader-term.ts";
import type { SegmentUploader } from "./segment-uploader.ts";

/**
 * The markers that a log lacks although the manifest is its prefix. Remote segments end at or below a last stable
 * offset, so every transaction that begins in them has ended, and its coordinator will not send the marker again.
 */
export async function lostMarkers(
  { replica: { log } }: LeaderTerm,
  { manifest, segments }: { readonly manifest: Manifest; readonly segments: SegmentUploader },
): Promise<TransactionEnd[]> {
  const { endOffset, cleanedEnd } = manifest;
  const last = manifest.segments.at(-1);
  // With a gap, the marker may be among the damaged records.
  if (last === undefined || log.producers.gap !== null) return [];
  const open = [...log.producers.stored()].filter(({ openSince }) => openSince >= 0 && openSince < endOffset);
  if (open.length === 0) return [];
  const footer = await segments.footerOf(last);
  const aborted = footer && abortedBetween(footer.index, { from: endOffset, to: endOffset });
  return open.map(({ batches, coordinatorEpoch }) => {
    const { producerId, epoch, lastOffset } = batches.at(-1)!;
    // Compaction removes aborted records with their entries, so the outcome of later records is unknown.
    const isKnown = aborted !== null && (cleanedEnd < endOffset || lastOffset < endOffset);
    const isCommit = isKnown && !aborted.some((one) => one.producerId === producerId);
    return { producerId, producerEpoch: epoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), isCommit };
  });
}
