/* A state keeps the identity of every part that has not changed, so that differences are found by reference. */

export const isSameList = <T>(a: readonly T[], b: readonly T[]): boolean =>
  a.length === b.length && a.every((item, index) => item === b[index]);

/** Returns `before` if it has the same items as `after`. */
export const keptList = <T>(before: readonly T[] | null | undefined, after: readonly T[]): readonly T[] =>
  before !== null && before !== undefined && isSameList(before, after) ? before : after;

/** Returns `before` if it has the same fields as `after`. */
export function kept<T extends object>(before: T | null | undefined, after: T): T {
  if (before === null || before === undefined) return after;
  for (const key in after) if (before[key] !== after[key]) return after;
  for (const key in before) if (!(key in after)) return after;
  return before;
}
