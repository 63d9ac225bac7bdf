import type { Offset } from "#base/ids.ts";
import { isTransactional, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { startOf } from "../damage/indexed-place.ts";
import { expectedOf, type InspectedLog, recordGap } from "../damage/segment-inspector.ts";
import { type Expected, nextGap, type ReadableFile } from "../damage/segment-survey.ts";
import { type AbortedTransaction, ProducerStates } from "../producers/producer-state.ts";
import type { Segment } from "../segment.ts";

export interface ReplayedLog extends InspectedLog {
  readonly persistence: { readonly snapshots: readonly Offset[] };
}

/**
 * The transactions that the markers in `segment` abort, replayed from the newest producer snapshot at or below its
 * start. Null if a damaged range is in the way.
 */
export async function replayAborted(
  log: ReplayedLog,
  segment: Segment,
  how: { expected: Expected; fileOf(segment: Segment): ReadableFile; onBlock?: (sizeBytes: number) => Promise<void> },
): Promise<AbortedTransaction[] | null> {
  const { folder } = log;
  const segments = log.segments.slice(0, log.segments.indexOf(segment) + 1);
  const from = (segments[0] ?? segment).baseOffset;
  const range = { from, to: segment.baseOffset, supersededEnd: await folder.readSuperseded(), nowMs: 0 };
  const known = await folder.newestSnapshot(log.persistence.snapshots, range);
  const upTo = known?.upTo ?? from;
  const states = known?.states ?? new ProducerStates();
  const found: AbortedTransaction[] = [];
  const onBatch = (bytes: Uint8Array, at: number): void => {
    const lastOffset = lastOffsetOf(bytes, at);
    if (lastOffset < upTo || !isTransactional(bytes, at)) return;
    const aborted = states.update(bytes, at, { lastOffset, nowMs: 0 });
    if (aborted !== null && lastOffset >= segment.baseOffset) found.push(aborted);
  };
  for (const one of segments.filter(({ endOffset }) => endOffset > upTo)) {
    const expected = one === segment ? how.expected : expectedOf(log, one);
    const gap = await nextGap(how.fileOf(one), { start: startOf(one), expected }, { onBatch, onBlock: how.onBlock });
    if (gap === null || gap.start.offset === gap.end.offset) continue;
    recordGap(log, one, { gap, foundBy: "index rebuild" });
    return null;
  }
  return found;
}
