import type { Offset } from "#base/ids.ts";
import {
  baseSequenceOf,
  isPlaceholder,
  lastOffsetOf,
  newestTimestampOf,
  producerIdOf,
} from "#protocol/records/record-batch.ts";
import { PAGE_BYTES } from "../damage/segment-survey.ts";
import type { LogCore } from "../log-core.ts";
import type { Segment } from "../segment.ts";
import { isReduced } from "./batch-merge.ts";
import { readIntact } from "./intact-read.ts";
import type { SourceCursor } from "./source-cursor.ts";

/**
 * The size of the batches before a gap if they belong to another partition; otherwise 0. A misdirected write of a
 * segment's first page leaves valid batches up to a gap, and their offsets and epochs often fit: all logs start with
 * offset 0 and epoch 0. Only a comparison with other replicas shows it.
 */
export async function foreignBytesBefore(
  log: LogCore,
  segment: Segment,
  { gapAt, peers }: { gapAt: Offset; peers: readonly SourceCursor[] },
): Promise<number> {
  const from = segment.baseOffset;
  const run = await log.turns.stable(() => readIntact(log, segment, { from, to: gapAt, maxBytes: PAGE_BYTES + 1 }));
  const batches = "batches" in run ? run.batches : [];
  const sizeBytes = batches.reduce((sum, { length }) => sum + length, 0);
  const [own] = batches;
  if (own === undefined || isPlaceholder(own, 0) || sizeBytes > PAGE_BYTES) return 0;
  const to = log.ends.logEnd;
  let isContradicted = false;
  for (const peer of peers) {
    const found = await peer.at({ from, to });
    if (found.kind !== "copy" || isPlaceholder(found.batch, 0)) continue;
    if (isSameBatch(own, found.batch)) return 0;
    isContradicted ||= await continuesBeyondPage(peer, { from, to });
  }
  return isContradicted ? sizeBytes : 0;
}

/** Compares the header fields that compaction and repair preserve. */
function isSameBatch(one: Uint8Array, other: Uint8Array): boolean {
  const fields = [lastOffsetOf, producerIdOf, baseSequenceOf];
  if (fields.some((fieldOf) => fieldOf(one, 0) !== fieldOf(other, 0))) return false;
  return isReduced(one) || isReduced(other) || newestTimestampOf(one, 0) === newestTimestampOf(other, 0);
}

/** If the peer has a gap in its first page too, its batches may be the foreign ones. */
async function continuesBeyondPage(peer: SourceCursor, { from, to }: { from: Offset; to: Offset }): Promise<boolean> {
  for (let at = from, sizeBytes = 0; at < to && sizeBytes <= PAGE_BYTES;) {
    const found = await peer.at({ from: at, to });
    if (found.kind !== "copy") return false;
    sizeBytes += found.batch.length;
    at = found.end;
  }
  return true;
}
