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

/** Derives the entries of `.txnindex` from batches, without I/O. */
class AbortedBuilder {
  /** In the order of their markers. */
  readonly aborted: AbortedTransaction[] = [];
  readonly #states: ProducerStates;

  /** `states`: the producer state before the first batch. The builder changes it. */
  constructor(states: ProducerStates = new ProducerStates()) {
    this.#states = states;
  }

  add(bytes: Uint8Array, at: number): void {
    if (!isTransactional(bytes, at)) return;
    const aborted = this.#states.update(bytes, at, { lastOffset: lastOffsetOf(bytes, at), nowMs: 0 });
    if (aborted !== null) this.aborted.push(aborted);
  }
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
  const builder = new AbortedBuilder(known?.states);
  const onBatch = (bytes: Uint8Array, at: number): void => {
    if (lastOffsetOf(bytes, at) >= upTo) builder.add(bytes, at);
  };
  for (const one of segments.filter(({ endOffset }) => endOffset > upTo)) {
    const expected = one === segment ? how.expected : expectedOf(log, one);
    const gap = await nextGap(how.fileOf(one), { start: startOf(one), expected }, { onBatch, onBlock: how.onBlock });
    if (gap === null || gap.start.offset === gap.end.offset) continue;
    recordGap(log, one, { gap, foundBy: "index rebuild" });
    return null;
  }
  return builder.aborted.filter(({ lastOffset }) => lastOffset >= segment.baseOffset);
}
