/* Detects measured rounds that the machine has slowed down, and chooses which rounds to publish. */
import { summarise } from "../../test/harness/measurement/statistics.ts";

const DROP_MAX = 0.15;
const WARM_UP_ROUNDS_COMPARED = 3;

/** The work per broker CPU-second of each round, by system. */
type Rounds = Readonly<Partial<Record<"Tidemark" | "Apache Kafka", readonly number[]>>>;

/** A workload that was measured twice, because its first attempt was disturbed. */
export interface Disturbance {
  readonly workload: string;
  /** The last rounds of the warm-up. */
  readonly warmUp: Rounds;
  readonly attempts: readonly [Rounds, Rounds];
}

const medianOf = (rounds: readonly number[] = [1]): number => summarise(rounds).median;

export const lastWarmUpRounds = (rounds: readonly number[]): number[] => rounds.slice(-WARM_UP_ROUNDS_COMPARED);

/** Tidemark's median divided by Kafka's. A system that did not run counts as 1. */
const efficiencyRatio = (rounds: Rounds): number => medianOf(rounds.Tidemark) / medianOf(rounds["Apache Kafka"]);

/** True if the median of any system is more than 15 % below that of its last warm-up rounds. */
export const isDisturbed = (attempt: Rounds, warmUp: Rounds): boolean =>
  (Object.keys(attempt) as (keyof Rounds)[]).some(
    (system) => medianOf(attempt[system]) < (1 - DROP_MAX) * medianOf(warmUp[system]),
  );

export const persists = ({ attempts, warmUp }: Disturbance): boolean => isDisturbed(attempts[1], warmUp);

/** The index of the second attempt or, if that is disturbed too, of the attempt with the lower ratio. */
export function publishedAttempt(disturbance: Disturbance): 0 | 1 {
  const [first, second] = disturbance.attempts;
  return persists(disturbance) && efficiencyRatio(first) < efficiencyRatio(second) ? 0 : 1;
}
