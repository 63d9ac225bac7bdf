import { assert } from "#base/assert.ts";
import { FIRST_OFFSET, higherOffset, type LeaderEpoch, lowerOffset, type Offset } from "#base/ids.ts";
import type { EpochStart } from "../../storage/remote/remote-state.ts";
import type { Manifest, RemoteSegment } from "../format/manifest.ts";

/** The content of a partition's next manifest. */
export type Draft = Omit<Manifest, "id" | "tieringEpoch">;

export const emptyDraft = (logStart: Offset): Draft => ({
  logStart,
  endOffset: logStart,
  cleanedEnd: FIRST_OFFSET,
  epochs: [],
  segments: [],
});

/** The draft with other remote segments. It keeps the leader epochs that they contain, and adds `epochs`. */
export function withSegments(
  draft: Draft,
  segments: readonly RemoteSegment[],
  epochs: readonly EpochStart[] = [],
): Draft {
  const [first] = segments;
  if (first === undefined) return emptyDraft(draft.logStart);
  const { endOffset } = segments.at(-1)!;
  const starts = new Map<LeaderEpoch, Offset>();
  for (const { epoch, startOffset } of [...draft.epochs, ...epochs]) {
    if (startOffset < endOffset) starts.set(epoch, lowerOffset(startOffset, starts.get(epoch) ?? startOffset));
  }
  const merged = Array.from(starts, ([epoch, startOffset]) => ({ epoch, startOffset }))
    .sort((one, other) => one.epoch - other.epoch)
    .filter(({ startOffset }, index, all) => {
      const next = all[index + 1]?.startOffset ?? endOffset;
      return next > startOffset && next > first.baseOffset;
    });
  const cleanedEnd = lowerOffset(draft.cleanedEnd, endOffset);
  return { logStart: draft.logStart, endOffset, cleanedEnd, epochs: merged, segments };
}

/** Leaves out the remote segments that end at or below `logStart`. The log start never falls. */
export function withLogStart(draft: Draft, logStart: Offset): Draft {
  const next = { ...draft, logStart: higherOffset(draft.logStart, logStart) };
  return withSegments(
    next,
    draft.segments.filter(({ endOffset }) => endOffset > next.logStart),
  );
}

/** Replaces a run of remote segments with others for the same offsets. Null if the draft does not have that run. */
export function withReplaced(
  draft: Draft,
  change: { readonly sources: readonly RemoteSegment[]; readonly outputs: readonly RemoteSegment[] },
): Draft | null {
  const { sources, outputs } = change;
  assert(sources.length > 0 && outputs.length > 0, "a replacement has sources and outputs");
  const at = draft.segments.findIndex((one) => isSameSegment(one, sources[0]!));
  if (at < 0 || !sources.every((source, index) => isSameSegment(draft.segments[at + index], source))) return null;
  // The outputs may leave out deleted records, or start with a batch that has some.
  const startMax = higherOffset(sources[0]!.baseOffset, draft.logStart);
  const isStartRight =
    at === 0 ? outputs[0]!.baseOffset <= startMax : outputs[0]!.baseOffset === sources[0]!.baseOffset;
  assert(isStartRight && outputs.at(-1)!.endOffset === sources.at(-1)!.endOffset, "a replacement keeps its offsets");
  return withSegments(draft, draft.segments.toSpliced(at, sources.length, ...outputs));
}

/** By name, because the two drafts may come from different downloads of a manifest. */
export function droppedSegments({ from, to }: { readonly from: Draft; readonly to: Draft }): RemoteSegment[] {
  const kept = new Set(to.segments.map(({ name }) => name));
  return from.segments.filter(({ name }) => !kept.has(name));
}

export const isSameSegment = (one: RemoteSegment | undefined, other: RemoteSegment): boolean =>
  one?.name === other.name && one.generation === other.generation;
