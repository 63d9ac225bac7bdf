import type * as original from "#contract/removed-copies.ts";

export * from "#contract/removed-copies.ts";

export const replicaShortageOf: typeof original.replicaShortageOf = () => null;

export const keepReasonOf: typeof original.keepReasonOf = (row, { isEmpty, isCompared }) => {
  if (isEmpty) return null;
  if (row.awaitsSync === true) return "unsynced";
  return isCompared ? null : "comparisonDue";
};
