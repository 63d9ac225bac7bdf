import { higherOffset, lowerOffset } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import type { Segment } from "./segment.ts";

/** An estimate, which assumes that the records of a local segment have equal sizes. */
export function bytesBetween(segments: readonly Segment[], { from, to }: OffsetRange): number {
  let sizeBytes = 0;
  for (let index = segments.length - 1; index >= 0 && from < to; index--) {
    const { baseOffset, endOffset, sizeBytes: segmentBytes } = segments[index]!;
    const offsets = lowerOffset(endOffset, to) - higherOffset(baseOffset, from);
    if (offsets > 0) sizeBytes += Math.ceil((segmentBytes * offsets) / (endOffset - baseOffset));
    if (baseOffset <= from) break;
  }
  return sizeBytes;
}
