/** Figures of several runs of one thing. */
export interface Summary {
  readonly median: number;
  readonly least: number;
  readonly greatest: number;
  readonly runs: number;
}

/** `values` has at least one figure. */
export function summarise(values: readonly number[]): Summary {
  if (values.length === 0) throw new Error("a summary needs at least one run");
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] as number;
  const median = sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] as number) + upper) / 2;
  return { median, least: sorted[0] as number, greatest: sorted.at(-1) as number, runs: sorted.length };
}

/** Of `sorted`, rising and with at least one value, the one that `part` of them do not exceed. */
export const percentile = (sorted: readonly number[], part: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] as number;

/** A ratio with its 95 % confidence interval. */
export interface Ratio {
  readonly mean: number;
  readonly low: number;
  readonly high: number;
}

/** The 97.5 % quantiles of Student's t distribution, for 1 to 20 degrees of freedom. */
const T_QUANTILES = [
  12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.16, 2.145, 2.131, 2.12, 2.11,
  2.101, 2.093, 2.086,
];

/** The geometric mean of at least two independent ratios. Beyond 21 ratios the interval is slightly too wide. */
export function meanRatio(ratios: readonly number[]): Ratio {
  const { length: count } = ratios;
  if (count < 2) throw new Error("a confidence interval needs at least two ratios");
  const logs = ratios.map(Math.log);
  const mean = logs.reduce((sum, value) => sum + value, 0) / count;
  const variance = logs.reduce((sum, value) => sum + (value - mean) ** 2, 0) / (count - 1);
  const margin = (T_QUANTILES[count - 2] ?? T_QUANTILES.at(-1)!) * Math.sqrt(variance / count);
  return { mean: Math.exp(mean), low: Math.exp(mean - margin), high: Math.exp(mean + margin) };
}
