/* The search for the highest rate without a growing backlog and, if p99 has a limit, below that limit. */
import { hasPassed, isClientLimited, type Result, type Round } from "./result.ts";

const PRECISION = 1.1;
/** More than one core can carry. */
const OVERLOAD_RATE = 1_000_000;
/** A system that misses the limit for p99 at this rate is not tried at lower ones. */
export const LIMITED_RATE_MIN = 1000;

export type Step = Pick<Round, "purpose" | "rate">;
export type Criterion = Pick<Result, "p99MaxMs">;

export interface HighestRate {
  /** 0 if no rate has passed. */
  readonly rate: number;
  readonly isClientLimited: boolean;
}

/** A bisection over the rounds of some purposes. */
interface Phase {
  readonly purpose: Round["purpose"];
  readonly counted: readonly Round["purpose"][];
  readonly rateMin: number;
  /** How often the rate above the result must have failed. */
  readonly failuresMin: number;
}

/** One stall must not end a search. */
const UNLIMITED: Phase = { purpose: "search", counted: ["search"], rateMin: 100, failuresMin: 2 };
const LIMITED: Phase = { ...UNLIMITED, counted: ["search", "latency"], rateMin: LIMITED_RATE_MIN };
/** A short round can pass by luck, or miss the background sync. A long round therefore has to confirm its rate. */
const CONFIRMATION: Phase = { ...LIMITED, purpose: "confirmation", counted: ["confirmation"], failuresMin: 1 };

interface Bounds {
  /** The highest rate that has passed, or 0. */
  readonly low: number;
  /** The lowest failed rate above `low`, or Infinity. */
  readonly high: number;
  readonly tried: readonly Round[];
  readonly failures: readonly Round[];
}

function boundsOf(rounds: readonly Round[], { counted }: Phase): Bounds {
  const tried = rounds.filter(({ purpose }) => counted.includes(purpose));
  const low = Math.max(0, ...tried.filter(hasPassed).map(({ rate }) => rate));
  const high = Math.min(...tried.map(({ rate }) => rate).filter((rate) => rate > low));
  return { low, high, tried, failures: tried.filter(({ rate }) => rate === high) };
}

/** Undefined when the phase has ended. `estimate` is its first rate, unless a rate has failed already. */
function bisect(rounds: readonly Round[], phase: Phase, estimate: number): Step | undefined {
  const { low, high, tried, failures } = boundsOf(rounds, phase);
  const { purpose, rateMin, failuresMin } = phase;
  const at = (rate: number): Step => ({ purpose, rate: Math.max(rateMin, Math.round(rate)) });
  if (high <= Math.max(rateMin, low * PRECISION)) {
    return failures.length < failuresMin ? { purpose, rate: high } : undefined;
  }
  // Steps grow, in case the estimate was far off. The margin absorbs the rounding of rates.
  const steps = tried.filter((round) => round.purpose === purpose).length;
  const factor = (PRECISION - 0.002) ** Math.min(4, 2 ** Math.max(0, steps - 1));
  if (!Number.isFinite(high)) return at(Math.max(estimate, low * factor));
  return at(low === 0 ? high / factor : Math.sqrt(low * high));
}

export const OVERLOAD: Step = { purpose: "overload", rate: OVERLOAD_RATE };

/** The round that follows `rounds`, which are those of one subject. Undefined when the search has ended. */
export function nextStep(rounds: readonly Round[], { p99MaxMs }: Criterion): Step | undefined {
  const phase = p99MaxMs === undefined ? UNLIMITED : LIMITED;
  const { low, high } = boundsOf(rounds, phase);
  const overload = rounds.find(({ purpose }) => purpose === "overload");
  if (overload === undefined && !Number.isFinite(high)) return OVERLOAD;
  const step = bisect(rounds, phase, overload?.deliveredRate ?? 0);
  if (step !== undefined || p99MaxMs === undefined || low === 0) return step;
  return boundsOf(rounds, CONFIRMATION).low >= low ? undefined : bisect(rounds, CONFIRMATION, low);
}

/** Undefined until the search has ended. */
export function highestRateOf(rounds: readonly Round[], criterion: Criterion): HighestRate | undefined {
  if (nextStep(rounds, criterion) !== undefined) return undefined;
  const found = boundsOf(rounds, criterion.p99MaxMs === undefined ? UNLIMITED : LIMITED);
  const confirmed = boundsOf(rounds, CONFIRMATION);
  const { low, failures } = Number.isFinite(confirmed.high) ? confirmed : found;
  return { rate: low, isClientLimited: failures.some(isClientLimited) };
}

/** After a search without a limit for p99: the latency at such a rate depends only on the length of the round. */
export function exceedsCapacity(rounds: readonly Round[], rate: number): boolean {
  return rate >= boundsOf(rounds, UNLIMITED).high && nextStep(rounds, {}) === undefined;
}
