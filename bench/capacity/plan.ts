/* Decides which round is next, and whether a round counts. */
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import type { Options } from "./options.ts";
import { hasPassed, latencyRounds, productOf, type Round, type SystemName } from "./result.ts";
import { exceedsCapacity, nextStep, OVERLOAD, type Step } from "./search.ts";
import { JIT_SHARE_MAX } from "./warm-up.ts";

const FOREIGN_SHARE_MAX = 0.1;

type Extent = Pick<Options, "search" | "overload" | "rates" | "rounds" | "p99MaxMs">;

function missingLatencyStep(rounds: readonly Round[], extent: Extent): Step | undefined {
  const isOmitted = (rate: number): boolean => extent.p99MaxMs === undefined && exceedsCapacity(rounds, rate);
  // Each pass has all rates, so a slow minute of the machine affects only one round of a rate.
  const countAt = (rate: number): number => latencyRounds(rounds, rate).length;
  const [rate] = extent.rates
    .filter((rate) => countAt(rate) < extent.rounds && !isOmitted(rate))
    .sort((one, other) => countAt(one) - countAt(other));
  return rate === undefined ? undefined : { purpose: "latency", rate };
}

/** The next round of the subject that has had `rounds`, or undefined if its figures are complete. */
export function missingStep(rounds: readonly Round[], extent: Extent): Step | undefined {
  const latencyStep = missingLatencyStep(rounds, extent);
  if (extent.overload) {
    return rounds.filter(({ purpose }) => purpose === "overload").length < extent.rounds ? OVERLOAD : latencyStep;
  }
  const searchStep = extent.search ? nextStep(rounds, extent) : undefined;
  // With a limit for p99, the fixed rates narrow the search. Without one, the search rules out fixed rates.
  return extent.p99MaxMs === undefined ? (searchStep ?? latencyStep) : (latencyStep ?? searchStep);
}

export const warmUpMsOf = (system: SystemName, options: Options): number =>
  1000 * (productOf(system) === "kafka" ? options.kafkaWarmUp : options.warmUp);

export const hasFullWarmUp = (system: SystemName, options: Options): boolean =>
  warmUpMsOf(system, options) >=
  (productOf(system) === "kafka" ? FULL_WARM_UP.kafkaMinimumMs : FULL_WARM_UP.tidemarkMinimumMs);

export function isDisturbed(
  round: Omit<Round, "isDisturbed">,
  limits: Pick<Options, "stealMax" | "overload">,
): boolean {
  const { purpose, cpu } = round;
  // A disturbance cannot help a system to sustain a rate, and a search needs only a rough start.
  if ((purpose === "search" || purpose === "confirmation") && hasPassed(round)) return false;
  if (purpose === "overload" && !limits.overload) return false;
  const isCompiling = cpu.jit > JIT_SHARE_MAX && !round.isTrial;
  return 100 * cpu.steal > limits.stealMax || cpu.foreign > FOREIGN_SHARE_MAX || isCompiling;
}
