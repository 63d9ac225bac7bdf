/* Detects measured rounds that the machine has slowed down. */
import { summarise } from "../../test/harness/measurement/statistics.ts";
import type { WarmUp } from "./warm-up.ts";

const DROP_MAX = 0.15;
const WARM_UP_ROUNDS_COMPARED = 3;

/** The work per broker CPU-second of each round, by system. */
type Rounds = Readonly<Partial<Record<"Tidemark" | "Apache Kafka", readonly number[]>>>;

/** A workload that was measured again, because its first attempt was disturbed. */
export interface Disturbance {
  readonly workload: string;
  /** The last rounds of the warm-up. */
  readonly warmUp: Rounds;
  readonly attempts: readonly Rounds[];
}

const medianOf = (rounds: readonly number[] = [1]): number => summarise(rounds).median;

export const lastWarmUpRounds = (rounds: readonly number[]): number[] => rounds.slice(-WARM_UP_ROUNDS_COMPARED);

/** True if the median of any system is more than 15 % below that of its last warm-up rounds. */
export const isDisturbed = (attempt: Rounds, warmUp: Rounds): boolean =>
  (Object.keys(attempt) as (keyof Rounds)[]).some(
    (system) => medianOf(attempt[system]) < (1 - DROP_MAX) * medianOf(warmUp[system]),
  );

const persists = ({ attempts, warmUp }: Disturbance): boolean => isDisturbed(attempts.at(-1)!, warmUp);

export interface Conditions {
  readonly warmUps: readonly WarmUp[];
  readonly disturbances?: readonly Disturbance[];
}

/** Why the figures of a workload cannot be published. Empty if they can. */
export function caveatsOf({ warmUps, disturbances = [] }: Conditions, workload: string | undefined): string[] {
  const unsettled = warmUps.filter((warmUp) => warmUp.workload === workload && !warmUp.isSettled);
  const systems = [...new Set(unsettled.map(({ system }) => system))];
  return [
    ...(systems.length === 0 ? [] : [`${systems.length > 1 ? "both systems" : systems[0]} not settled`]),
    ...(disturbances.some((one) => one.workload === workload && persists(one)) ? ["disturbed"] : []),
  ];
}

/** Names the first workload whose figures cannot be published, with the reason. Undefined if there is none. */
export function defectOf(conditions: Conditions): string | undefined {
  for (const { workload } of conditions.warmUps) {
    const caveats = caveatsOf(conditions, workload);
    if (caveats.length > 0) return `${workload}: ${caveats.join("; ")}`;
  }
  return undefined;
}
