/* Compares the two systems on each figure of a run. */
import { row } from "../figures/context.ts";
import { persists } from "../measurement/disturbance.ts";
import type { Summary } from "../../test/harness/measurement/statistics.ts";
import type { Row } from "../report/report.ts";
import { FIGURES, type FigureId, type Measurements, type Result } from "./result.ts";

export interface Line extends Row {
  readonly id: FigureId;
  /** Tidemark's advantage: above 1 where it is better. Undefined unless both medians are positive. */
  readonly advantage: number | undefined;
  /** True if the ranges of the two systems overlap. */
  readonly overlaps: boolean;
  /** Why the figure is less reliable; empty if nothing is known. */
  readonly caveats: string;
}

function advantageOf({ better, tidemark, kafka }: Row): number | undefined {
  if (tidemark === undefined || kafka === undefined || tidemark.median <= 0 || kafka.median <= 0) return undefined;
  return better === "more" ? tidemark.median / kafka.median : kafka.median / tidemark.median;
}

const overlap = (one: Summary | undefined, other: Summary | undefined): boolean =>
  one !== undefined && other !== undefined && one.least <= other.greatest && other.least <= one.greatest;

/** One caveat that names the systems of `marked`, or none. */
function naming(marked: readonly { system: string }[], caveat: string): string[] {
  const systems = [...new Set(marked.map(({ system }) => system))];
  return systems.length === 0 ? [] : [`${systems.length > 1 ? "both systems" : systems[0]} ${caveat}`];
}

function lineOfPair(pair: Measurements, id: FigureId): Line {
  const { figures, workloads, warmUps, disturbances = [] } = pair;
  const { name, unit, better } = FIGURES[id];
  const measured = row(figures[id] ?? {}, { group: "Produce", figure: name, unit, better });
  const advantage = advantageOf(measured);
  const overlaps = overlap(measured.tidemark, measured.kafka);
  const isOfFigure = ({ workload }: { workload: string }): boolean => workload === workloads[id];
  const unsettled = warmUps.filter((warmUp) => isOfFigure(warmUp) && !warmUp.isSettled);
  const caveats = [
    ...(overlaps ? ["ranges overlap"] : []),
    ...naming(unsettled, "not settled"),
    ...(disturbances.filter(isOfFigure).some(persists) ? ["disturbed"] : []),
  ];
  return { ...measured, id, advantage, overlaps, caveats: caveats.join("; ") };
}

export const pairsOf = (result: Result): Measurements[] => [result, ...(result.otherPairs ?? [])];

/** The line of the pair of clusters in which Tidemark compares worst. */
function lineOf(result: Result, id: FigureId): Line {
  const rank = ({ advantage }: Line): number => advantage ?? Number.POSITIVE_INFINITY;
  return pairsOf(result)
    .map((pair) => lineOfPair(pair, id))
    .reduce((worst, next) => (rank(next) < rank(worst) ? next : worst));
}

/** The lines of those of `ids` that the run has measured. */
export const linesOf = (result: Result, ids: readonly FigureId[]): Line[] =>
  ids.map((id) => lineOf(result, id)).filter(({ tidemark, kafka }) => (tidemark ?? kafka) !== undefined);
