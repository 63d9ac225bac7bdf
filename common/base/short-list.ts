/** The first `countMax` items and the number of the others: "a, b and 7 more". */
export function shortList(items: readonly string[], countMax: number): string {
  const omitted = items.length - countMax;
  return items.slice(0, countMax).join(", ") + (omitted > 0 ? ` and ${omitted} more` : "");
}
