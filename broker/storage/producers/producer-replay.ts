import type { Offset } from "#base/ids.ts";
import { lastOffsetOf } from "../../wire/record-batch.ts";
import { scanBatches } from "../batch-scan.ts";
import type { KnownProducers } from "./producer-rebuild.ts";
import type { AbortedTransaction } from "./producer-state.ts";
import type { Segment } from "../segment.ts";
import type { SharedStorage } from "../shared-storage.ts";

/**
 * Reads the batches at and above `known.upTo` into `known.states`, in the last of `segments` only those before
 * `endPosition`. All of them must be written.
 */
export async function replayProducers(
  shared: SharedStorage,
  log: {
    readonly segments: readonly Segment[];
    readonly known: KnownProducers;
    readonly nowMs: number;
    readonly endPosition?: number;
    /** Where to end, when more may stand there, or when the last segment's own end is not known yet. */
    readonly endOffset?: Offset;
    /** Called for each transaction that is aborted on the way, with the segment that has its marker. */
    readonly onAborted?: (segment: Segment, aborted: AbortedTransaction) => void;
  },
): Promise<{ readBytes: number }> {
  const { states, upTo } = log.known;
  let readBytes = 0;
  for (const segment of log.segments) {
    const isLast = segment === log.segments.at(-1);
    const to = isLast ? (log.endPosition ?? segment.writtenBytes) : segment.writtenBytes;
    const endOffset = isLast ? (log.endOffset ?? segment.endOffset) : segment.endOffset;
    if (endOffset <= upTo || !segment.isOnDisk) continue;
    const from = upTo > segment.baseOffset ? ((await segment.offsetIndex.lookup(upTo))?.position ?? 0) : 0;
    if (from >= to) continue;
    const note = (bytes: Uint8Array, at: number): boolean => {
      const lastOffset: Offset = lastOffsetOf(bytes, at);
      if (log.endOffset !== undefined && lastOffset >= log.endOffset) return false;
      const aborted = lastOffset < upTo ? null : states.update(bytes, at, { lastOffset, nowMs: log.nowMs });
      if (aborted !== null) log.onAborted?.(segment, aborted);
      return true;
    };
    const end = await shared.files.useExisting(segment.path, (file) => scanBatches(file, { from, to }, note));
    readBytes += end.readBytes;
  }
  return { readBytes };
}
