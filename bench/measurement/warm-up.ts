/* When a system is warm enough to be measured. */

/** A round that improves on the round before it by less than this fraction is flat. */
const FLAT_GAIN = 0.05;
const FLAT_ROUNDS = 2;
/** The first round has no gain, so the rule needs one round more than it has flat rounds. */
export const ROUNDS_MIN = FLAT_ROUNDS + 1;

export interface WarmUpRule {
  readonly roundMs: number;
  /** How long a cluster must have been under load, counting all workloads since its start. */
  readonly kafkaMinimumMs: number;
  readonly tidemarkMinimumMs: number;
}

/** On two cores, the JIT compilers of three Kafka brokers need about seven minutes of load, and V8 needs two. */
export const FULL_WARM_UP: WarmUpRule = { roundMs: 30_000, kafkaMinimumMs: 420_000, tidemarkMinimumMs: 120_000 };

/** How one system was warmed up on one workload. */
export interface WarmUp {
  readonly workload: string;
  readonly system: string;
  /** The work per broker CPU-second of each round. */
  readonly rounds: readonly number[];
  readonly seconds: number;
  /** False if the time for the warm-up ran out first. */
  readonly isSettled: boolean;
}

/** True if each of the last two rounds gained less than 5 % on the round before it. A loss is no gain. */
export function hasSettled(rounds: readonly number[]): boolean {
  const last = rounds.slice(-ROUNDS_MIN);
  if (last.length < ROUNDS_MIN || !last.every((figure) => figure > 0 && Number.isFinite(figure))) return false;
  return last.slice(1).every((figure, before) => (figure - last[before]!) / last[before]! < FLAT_GAIN);
}

export interface WarmUpProgress {
  readonly rounds: readonly number[];
  /** The part of the system's minimum time under load that it still lacks. */
  readonly lackingMs: number;
  readonly hasTimeLeft: boolean;
}

/** Whether another round must run. Lack of time never shortens the minimum time or the minimum number of rounds. */
export function needsRound({ rounds, lackingMs, hasTimeLeft }: WarmUpProgress): boolean {
  if (lackingMs > 0 || rounds.length < ROUNDS_MIN) return true;
  return hasTimeLeft && !hasSettled(rounds);
}
