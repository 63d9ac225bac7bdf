import { diffArrays } from "diff";

export interface DiffLine {
  readonly kind: "same" | "removed" | "added";
  readonly text: string;
}

export interface LineDiff {
  /** Changed lines with the lines around them. Unchanged lines between two hunks are omitted. */
  readonly hunks: readonly (readonly DiffLine[])[];
  readonly removedCount: number;
  readonly addedCount: number;
  /** False if the texts differ too much to align: all lines from the first to the last change count as replaced. */
  readonly isMinimal: boolean;
  readonly isTruncated: boolean;
}

const CONTEXT_LINES = 3;
/** Aligning takes time in proportion to the lines times this number of removals and additions. */
const ALIGNMENT = { maxEditLength: 1000 };
export const DIFF_LINES_MAX = 2000;

const linesOf = (kind: DiffLine["kind"], texts: readonly string[]): DiffLine[] => texts.map((text) => ({ kind, text }));

export function lineDiff(texts: { readonly before: string; readonly after: string }): LineDiff {
  const [before, after] = [texts.before.split("\n"), texts.after.split("\n")];
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [removed, added] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  const aligned = diffArrays(removed, added, ALIGNMENT)?.flatMap((change) =>
    linesOf(change.removed ? "removed" : change.added ? "added" : "same", change.value),
  );
  const lines = [
    ...linesOf("same", after.slice(0, head)),
    ...(aligned ?? [...linesOf("removed", removed), ...linesOf("added", added)]),
    ...linesOf("same", after.slice(after.length - tail)),
  ];
  const count = (kind: DiffLine["kind"]): number => lines.filter((line) => line.kind === kind).length;
  const isMinimal = aligned !== undefined || removed.length === 0 || added.length === 0;
  return { ...hunksOf(lines), removedCount: count("removed"), addedCount: count("added"), isMinimal };
}

function hunksOf(lines: readonly DiffLine[]): Pick<LineDiff, "hunks" | "isTruncated"> {
  const hunks: DiffLine[][] = [];
  let [shownCount, lastShown] = [0, Number.NEGATIVE_INFINITY];
  for (const [at, line] of lines.entries()) {
    if (lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(({ kind }) => kind !== "same")) {
      if (shownCount++ === DIFF_LINES_MAX) return { hunks, isTruncated: true };
      if (lastShown < at - 1) hunks.push([]);
      hunks.at(-1)!.push(line);
      lastShown = at;
    }
  }
  return { hunks, isTruncated: false };
}
