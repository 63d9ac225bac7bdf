/* Compares the two systems on each figure of a run, and assigns the figures to the published tables. */
import { row } from "../figures/context.ts";
import { persists } from "../measurement/disturbance.ts";
import type { Row } from "../report/report.ts";
import { FIGURES, type FigureId, HEADLINES, isPublished, type Measurements, PRODUCE, type Result } from "./result.ts";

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

/** One caveat that names the systems of `marked`, or none. */
function naming(marked: readonly { system: string }[], caveat: string): string[] {
  const systems = [...new Set(marked.map(({ system }) => system))];
  return systems.length === 0 ? [] : [`${systems.length > 1 ? "both systems" : systems[0]} ${caveat}`];
}

function lineOfPair(pair: Measurements, id: FigureId): Line {
  const { figures, workloads, warmUps, disturbances = [], overloads = [] } = pair;
  const { name, unit, better } = FIGURES[id];
  const measured = row(figures[id] ?? {}, { group: "Produce", figure: name, unit, better });
  const { tidemark, kafka } = measured;
  const advantage = advantageOf(measured);
  const overlaps = advantage !== undefined && tidemark!.least <= kafka!.greatest && kafka!.least <= tidemark!.greatest;
  const isOfFigure = ({ workload }: { workload: string }): boolean => workload === workloads[id];
  const unsettled = warmUps.filter((warmUp) => isOfFigure(warmUp) && !warmUp.isSettled);
  const caveats = [
    ...(overlaps ? ["ranges overlap"] : []),
    ...naming(overloads.filter(isOfFigure), "fell behind"),
    ...naming(unsettled, "not settled"),
    ...(disturbances.filter(isOfFigure).some(persists) ? ["disturbed"] : []),
  ];
  return { ...measured, id, advantage, overlaps, caveats: caveats.join("; ") };
}

export const pairsOf = (result: Result): Measurements[] => [result, ...(result.otherPairs ?? [])];

/** The line of the pair of clusters in which Tidemark compares worst. */
export function lineOf(result: Result, id: FigureId): Line {
  const rank = ({ advantage }: Line): number => advantage ?? Number.POSITIVE_INFINITY;
  return pairsOf(result)
    .map((pair) => lineOfPair(pair, id))
    .reduce((worst, next) => (rank(next) < rank(worst) ? next : worst));
}

/** The lines of those of `ids` that the run has measured. */
export const linesOf = (result: Result, ids: readonly FigureId[]): Line[] =>
  ids.map((id) => lineOf(result, id)).filter(({ tidemark, kafka }) => (tidemark ?? kafka) !== undefined);

/** The run of each table. One run can fill several tables. */
export interface Published {
  readonly produce: Result;
  readonly headlines: Result;
  readonly further: Result;
}

export interface Table {
  readonly run: Result;
  readonly lines: readonly Line[];
}

const idsOf = (figures: object): FigureId[] => (Object.keys(figures) as FigureId[]).filter(isPublished);

/** Each figure is in one table. A produce figure that the produce run lacks stays among the other headlines. */
export function tablesOf({ produce, headlines, further }: Published): Record<keyof Published, Table> {
  const produceLines = linesOf(produce, idsOf(PRODUCE));
  const otherIds = idsOf(HEADLINES).filter((id) => !produceLines.some((line) => line.id === id));
  const furtherIds = idsOf(FIGURES).filter((id) => !(id in HEADLINES));
  return {
    produce: { run: produce, lines: produceLines },
    headlines: { run: headlines, lines: linesOf(headlines, otherIds) },
    further: { run: further, lines: linesOf(further, furtherIds) },
  };
}

export const winnerOf = (advantage: number): "Tidemark" | "Kafka" => (advantage > 1 ? "Tidemark" : "Kafka");

export function factorOf(advantage: number): string {
  const factor = Math.max(advantage, 1 / advantage);
  return `${factor.toFixed(factor < 10 ? 1 : 0)} ×`;
}

/** The parts of a run's `setup` that a short caption needs. */
export function originOf({ setup }: Result): { machine: string; tidemark: string; kafka: string } {
  const versionOf = (system: string): string => new RegExp(`${system} ([^ ,]+)`).exec(setup)?.[1] ?? "unknown";
  return { machine: setup.split(",")[0]!, tidemark: versionOf("Tidemark"), kafka: versionOf("Apache Kafka") };
}
