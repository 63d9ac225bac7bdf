/* Compares the two systems on each figure of a run. */
import { row } from "../figures/context.ts";
import { caveatsOf } from "../measurement/disturbance.ts";
import { advantageOf, type Row } from "../report/report.ts";
import { FIGURES, type FigureId, type Measurements, type Result } from "./result.ts";

export interface Line extends Row {
  readonly id: FigureId;
}

const lineOfPair = (pair: Measurements, id: FigureId): Line => ({
  ...row(pair.figures[id] ?? {}, FIGURES[id]),
  id,
  caveats: caveatsOf(pair, pair.workloads[id]),
});

export const pairsOf = (result: Result): Measurements[] => [result, ...(result.otherPairs ?? [])];

/** The line of the pair of clusters in which Tidemark compares worst. */
function lineOf(result: Result, id: FigureId): Line {
  const rank = (line: Line): number => advantageOf(line) ?? Number.POSITIVE_INFINITY;
  return pairsOf(result)
    .map((pair) => lineOfPair(pair, id))
    .reduce((worst, next) => (rank(next) < rank(worst) ? next : worst));
}

/** The lines of those of `ids` that the run has measured. */
export const linesOf = (result: Result, ids: readonly FigureId[]): Line[] =>
  ids.map((id) => lineOf(result, id)).filter(({ tidemark, kafka }) => (tidemark ?? kafka) !== undefined);
