import { higherOffset, type Offset } from "#base/ids.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { type Draft, withSegments } from "../../remote/upload/draft-state.ts";
import type { LeaderTerm } from "./leader-term.ts";
import { epochsBetween } from "../../remote/upload/log-agreement.ts";
import { recoverSegments } from "./segment-recovery.ts";

export interface FilledDraft {
  readonly draft: Draft;
  /** Entries for offsets that no object has. They name no object, so they behave like missing remote segments. */
  readonly holes: readonly RemoteSegment[];
}

/**
 * Extends a draft to all offsets that the replica expects in the store: from the log start to its local records. A
 * draft lacks some if manifests were lost, or if the cluster that owns an inherited generation has deleted objects.
 * The log start never moves for that reason, because consumers would skip the records silently.
 */
export async function fillGaps(term: LeaderTerm, draft: Draft): Promise<FilledDraft> {
  const { log } = term.replica;
  const start = higherOffset(log.logStart, draft.logStart);
  const localFrom = higherOffset(log.copyStart, log.remote?.cleanedEnd ?? log.copyStart);
  const tailFrom = draft.segments.length === 0 ? start : draft.endOffset;
  const holes: RemoteSegment[] = [];
  const tail: RemoteSegment[] = [];
  // Retention has overtaken the uploads. Once the replicas agree, the draft loses all its remote segments instead.
  const isOvertaken = draft.segments.length > 0 && term.replica.start.propagated >= draft.endOffset;
  if (tailFrom < localFrom && !isOvertaken) {
    const gap = { from: tailFrom, to: localFrom, mayStartLower: draft.segments.length === 0 };
    const generation = log.remote?.manifest.generation ?? term.tiering.generation;
    const found = localFrom > start ? await recoverSegments(term, { generation, known: draft.segments }) : [];
    term.check();
    tail.push(...chain(term, { gap, found, holes }));
  }
  const segments = [...draft.segments, ...tail];
  const [first] = segments;
  if (first !== undefined && start < first.baseOffset) {
    // The part that this replica still has gets its own entry, so that it can be uploaded again.
    const bounds = [start, ...(localFrom > start && localFrom < first.baseOffset ? [localFrom] : []), first.baseOffset];
    const head = bounds.slice(1).map((to, at) => hole(term, { from: bounds[at]!, to }, first.maxTimestampMs));
    holes.push(...head);
    segments.unshift(...head);
  }
  if (segments.length === draft.segments.length) return { draft, holes };
  const epochs = epochsBetween(log, { from: segments[0]!.baseOffset, to: segments.at(-1)!.endOffset });
  return { draft: withSegments(draft, segments, epochs), holes };
}

interface Gap {
  readonly from: Offset;
  readonly to: Offset;
  /** Nothing precedes the gap, so its first remote segment may start with deleted records. */
  readonly mayStartLower: boolean;
}

/** Covers the gap from its end downwards, each time with the first object of `found` that fits. */
function chain(
  term: LeaderTerm,
  { gap, found, holes }: { gap: Gap; found: readonly RemoteSegment[]; holes: RemoteSegment[] },
): RemoteSegment[] {
  const { remote } = term.replica.log;
  // Beyond the replica's state, an object may have the records of a copy of the cluster.
  const endMax = higherOffset(gap.to, remote?.endOffset ?? gap.to);
  const fitting = found.filter(
    ({ baseOffset, endOffset }) => (gap.mayStartLower || baseOffset >= gap.from) && endOffset <= endMax,
  );
  const segments: RemoteSegment[] = [];
  for (let end = gap.to; end > gap.from; end = segments.at(-1)!.baseOffset) {
    const next = fitting.find(({ baseOffset, endOffset }) =>
      segments.length === 0 ? baseOffset < end && endOffset >= end : endOffset === end,
    );
    if (next !== undefined) segments.push(next);
    else {
      const from = fitting.reduce(
        (max, one) => (one.endOffset < end ? higherOffset(max, one.endOffset) : max),
        gap.from,
      );
      holes.push(hole(term, { from, to: end }, segments.at(-1)?.maxTimestampMs ?? remote?.maxTimestampMs ?? -1));
      segments.push(holes.at(-1)!);
    }
  }
  return segments.reverse();
}

/** `maxTimestampMs` is that of later records, so retention passes the entry no earlier than it would the lost ones. */
export const hole = (
  term: LeaderTerm,
  { from, to }: { from: Offset; to: Offset },
  maxTimestampMs: number,
): RemoteSegment => ({
  ...term.newSegmentName(),
  baseOffset: from,
  endOffset: to,
  sizeBytes: 1,
  footerBytes: 1,
  maxTimestampMs,
  uploadedMs: term.context.clock.now(),
});

export const isHole = ({ sizeBytes, footerBytes }: RemoteSegment): boolean => sizeBytes === 1 && footerBytes === 1;
