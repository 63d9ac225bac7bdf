import { higherOffset, lowerOffset, type Offset } from "./ids.ts";

/** The offsets from `from` up to, but not including, `to`. */
export interface OffsetRange {
  readonly from: Offset;
  readonly to: Offset;
}

/** Sorted ranges that are not empty and that neither overlap nor touch. */
export type OffsetRanges = readonly OffsetRange[];

export const overlaps = (one: OffsetRange, other: OffsetRange): boolean => one.from < other.to && other.from < one.to;

export function withRange(ranges: OffsetRanges, added: OffsetRange): OffsetRanges {
  if (added.from >= added.to) return ranges;
  const before = ranges.filter(({ to }) => to < added.from);
  const after = ranges.filter(({ from }) => from > added.to);
  const joined = ranges.slice(before.length, ranges.length - after.length);
  const from = lowerOffset(added.from, joined[0]?.from ?? added.from);
  const to = higherOffset(added.to, joined.at(-1)?.to ?? added.to);
  return [...before, { from, to }, ...after];
}

export function withoutRange(ranges: OffsetRanges, removed: OffsetRange): OffsetRanges {
  if (removed.from >= removed.to) return ranges;
  return ranges
    .flatMap(({ from, to }) => [
      { from, to: lowerOffset(to, removed.from) },
      { from: higherOffset(from, removed.to), to },
    ])
    .filter(({ from, to }) => from < to);
}

/** The parts of `ranges` that are inside `bounds`. */
export const rangesWithin = (ranges: OffsetRanges, bounds: OffsetRange): OffsetRanges =>
  ranges
    .map(({ from, to }) => ({ from: higherOffset(from, bounds.from), to: lowerOffset(to, bounds.to) }))
    .filter(({ from, to }) => from < to);

export const areSameRanges = (one: OffsetRanges, other: OffsetRanges): boolean =>
  one.length === other.length && one.every(({ from, to }, at) => from === other[at]!.from && to === other[at]!.to);

/** With inclusive ends, as messages show offsets: "10-19, 25". */
export const describeRanges = (ranges: OffsetRanges): string =>
  ranges.map(({ from, to }) => (to - from === 1 ? `${from}` : `${from}-${to - 1}`)).join(", ");

/** The offsets that are in both. */
export const commonRanges = (one: OffsetRanges, other: OffsetRanges): OffsetRanges =>
  other.flatMap((bounds) => rangesWithin(one, bounds));

/** Whether `ranges` has every offset of `range`, which is not empty. */
export const covers = (ranges: OffsetRanges, range: OffsetRange): boolean =>
  ranges.some(({ from, to }) => from <= range.from && range.to <= to);
