import type { Measures } from "./sampler.ts";

export interface Sample {
  /** The number of cycles that were complete. */
  readonly cycles: number;
  readonly measures: Measures;
}

/** Growth that is intended. It is a leak all the same if it exceeds its size. */
export type Exception = {
  readonly measure: RegExp;
  /** Names the ADR that requires the growth, or the limit that ends it. */
  readonly reason: string;
} & ({ readonly perCycleMax: number } | { readonly valueMax: number });

export interface Growth {
  readonly measure: string;
  /** The lowest value of each period. */
  readonly floors: readonly number[];
  readonly perCycle: number;
  /** Undefined for a leak. */
  readonly exception: Exception | undefined;
}

/** A verdict needs a sample in each period. */
export const PERIODS = 4;

/** From one period to the next, a measure grows if it gains at least `noise`, and `perCycle` for each cycle. */
function toleranceOf(measure: string): { noise: number; perCycle: number } {
  if (measure.endsWith("resident bytes")) return { noise: 16e6, perCycle: 0 };
  if (/(heap|external) bytes$/.test(measure)) return { noise: 1e6, perCycle: 0 };
  if (measure.endsWith("retained bytes")) return { noise: 2048, perCycle: 8 };
  if (measure.endsWith("bytes")) return { noise: 4096, perCycle: 8 };
  // Built-in types are shared by all code, including Node's own and every bounded cache.
  if (/(^|: )all /.test(measure)) return { noise: 1000, perCycle: 0.5 };
  return { noise: 3, perCycle: 0.1 };
}

/**
 * Finds the measures that follow the number of cycles. The samples are divided into periods, and a measure must grow
 * from each period to the next. The lowest value represents a period, because work in progress only adds to a measure.
 */
export function growthOf(samples: readonly Sample[], exceptions: readonly Exception[]): Growth[] {
  if (samples.length < PERIODS) return [];
  const startOf = (period: number): number => Math.floor((period * samples.length) / PERIODS);
  const periods = Array.from({ length: PERIODS }, (_, at) => samples.slice(startOf(at), startOf(at + 1)));
  const cycles = periods.map(([first]) => first!.cycles);
  return Object.entries(samples.at(-1)!.measures).flatMap(([measure, newest]) => {
    const floors = periods.map((period) => Math.min(...period.map(({ measures }) => measures[measure] ?? 0)));
    const tolerance = toleranceOf(measure);
    const gainMin = (at: number): number =>
      Math.max(tolerance.noise, tolerance.perCycle * (cycles[at + 1]! - cycles[at]!));
    if (floors.slice(1).some((floor, at) => floor - floors[at]! < gainMin(at))) return [];
    const perCycle = (floors.at(-1)! - floors[0]!) / (cycles.at(-1)! - cycles[0]!);
    const exception = exceptions.find(
      (one) => one.measure.test(measure) && ("valueMax" in one ? newest <= one.valueMax : perCycle <= one.perCycleMax),
    );
    return [{ measure, floors, perCycle, exception }];
  });
}

export const isLeak = ({ exception }: Growth): boolean => exception === undefined;

export function describeGrowth({ measure, floors, perCycle, exception }: Growth): string {
  const text = `${measure}: ${floors.join(", ")} (${perCycle.toFixed(1)} per cycle)`;
  return exception === undefined ? `GROWS ${text}` : `expected ${text}: ${exception.reason}`;
}
