/* The search for the highest rate without a growing backlog. */
import { hasPassed, isClientLimited, type Round } from "./result.ts";

const PRECISION = 1.1;
/** One stall must not end the search. */
const FAILURES_MIN = 2;
const RATE_MIN = 100;
/** More than one core can carry. */
const OVERLOAD_RATE = 1_000_000;

export type Step = Pick<Round, "purpose" | "rate">;

export interface HighestRate {
  readonly rate: number;
  readonly isClientLimited: boolean;
}

/** The highest sustained rate or 0, and the lowest failed rate above it or Infinity. */
function boundsOf(rounds: readonly Round[]): { low: number; high: number; tried: Round[]; failures: Round[] } {
  const tried = rounds.filter(({ purpose }) => purpose === "search");
  const low = Math.max(0, ...tried.filter(hasPassed).map(({ rate }) => rate));
  const high = Math.min(...tried.map(({ rate }) => rate).filter((rate) => rate > low));
  return { low, high, tried, failures: tried.filter(({ rate }) => rate === high) };
}

/** The round that follows `rounds`, which are those of one subject. Undefined when the search has ended. */
export function nextStep(rounds: readonly Round[]): Step | undefined {
  const overload = rounds.find(({ purpose }) => purpose === "overload");
  if (overload === undefined) return { purpose: "overload", rate: OVERLOAD_RATE };
  const { low, high, tried, failures } = boundsOf(rounds);
  const at = (rate: number): Step => ({ purpose: "search", rate: Math.max(RATE_MIN, Math.round(rate)) });
  if (tried.length === 0) return at(overload.deliveredRate);
  if (high <= Math.max(RATE_MIN, low * PRECISION)) return failures.length < FAILURES_MIN ? at(high) : undefined;
  // Steps grow, in case the estimate was far off. The margin absorbs the rounding of rates.
  const factor = (PRECISION - 0.002) ** Math.min(4, 2 ** (tried.length - 1));
  if (low === 0) return at(high / factor);
  return at(Number.isFinite(high) ? Math.sqrt(low * high) : low * factor);
}

/** Undefined until the search has ended. */
export function highestRateOf(rounds: readonly Round[]): HighestRate | undefined {
  if (nextStep(rounds) !== undefined) return undefined;
  const { low, failures } = boundsOf(rounds);
  return { rate: low, isClientLimited: failures.some(isClientLimited) };
}

/** The latency at such a rate depends only on the length of the round, so it is not measured. */
export function exceedsCapacity(rounds: readonly Round[], rate: number): boolean {
  const { high, failures } = boundsOf(rounds);
  return nextStep(rounds) === undefined && rate >= high && failures.some(({ isSustained }) => !isSustained);
}
