/** The bytes of a file from position `from` up to, but not including, position `to`. */
export interface ByteRange {
  readonly from: number;
  readonly to: number;
}

export const touches = (ranges: readonly ByteRange[], { from, to }: ByteRange): boolean =>
  ranges.some((range) => range.from < to && from < range.to);

export function without(ranges: readonly ByteRange[], removed: ByteRange): readonly ByteRange[] {
  if (ranges.length === 0) return ranges;
  return ranges
    .flatMap(({ from, to }) => [
      { from, to: Math.min(to, removed.from) },
      { from: Math.max(from, removed.to), to },
    ])
    .filter(({ from, to }) => from < to);
}
