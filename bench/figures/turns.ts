import type { WindowTimes } from "../workloads/load.ts";
import { cpuSeconds, nowMs } from "../measurement/machine.ts";
import { digits } from "../report/report.ts";
import type { Running } from "../systems/system.ts";
import { hasSettled, needsRound, ROUNDS_MIN } from "../measurement/warm-up.ts";
import { type Context, type Pair, say } from "./context.ts";

/** A workload that is measured in rounds. */
export interface Turn<W> {
  /** Its name in the table of warm-ups. */
  readonly workload: string;
  measure(pair: Pair, times: WindowTimes): Promise<W>;
  /** The work per broker CPU-second, which shows whether a system is warm. */
  figureOf(window: W): number;
  describe(pair: Pair, window: W): string;
  /** Called with each measured round. */
  seen(pair: Pair, window: W): void;
}

/** One round of a warm-up. Resolves to the work per broker CPU-second. */
export type Round = (pair: Pair, windowMs: number) => Promise<number>;

/** Ends the warm-up of a noisy workload in a run without a deadline. */
const ROUNDS_MAX = 30;

/** How long each cluster has been under warm-up load since its start. */
const loadedMs = new WeakMap<Running, number>();

const isKafka = ({ system }: Pair): boolean => system.name === "Apache Kafka";

/** A round that repeats `work`, which resolves to the amount of work that it has done. */
export const repeating =
  (work: (pair: Pair) => Promise<number>): Round =>
  async (pair, windowMs) => {
    const [cpu, endMs] = [cpuSeconds(pair.running.pids), nowMs() + windowMs];
    let amount = 0;
    while (nowMs() < endMs) amount += await work(pair);
    return amount / (cpuSeconds(pair.running.pids) - cpu);
  };

/**
 * Warms up each system on one workload, and reports each warm-up to the context. Kafka goes first: if time runs short,
 * it is Tidemark that is measured too early.
 */
export async function warmUp(context: Context, pairs: readonly Pair[], workload: string, round: Round): Promise<void> {
  const { roundMs, kafkaMinimumMs } = context.extent.warmUp;
  const { warmUpUntilMs = Number.POSITIVE_INFINITY } = context;
  const ordered = pairs.toSorted((one, other) => Number(isKafka(other)) - Number(isKafka(one)));
  for (const [index, pair] of ordered.entries()) {
    const [rounds, startMs] = [[] as number[], nowMs()];
    // This round, and the fewest rounds that the remaining systems need.
    const neededRounds = 1 + (ordered.length - 1 - index) * ROUNDS_MIN;
    const loaded = (): number => loadedMs.get(pair.running) ?? 0;
    const progress = () => {
      const neededMs = (neededRounds * (nowMs() - startMs)) / Math.max(1, rounds.length);
      const hasTimeLeft = rounds.length < ROUNDS_MAX && nowMs() + neededMs <= warmUpUntilMs;
      return { rounds, lackingMs: isKafka(pair) ? kafkaMinimumMs - loaded() : 0, hasTimeLeft };
    };
    while (needsRound(progress())) {
      context.signal?.throwIfAborted();
      const roundStartMs = nowMs();
      rounds.push(await round(pair, roundMs));
      loadedMs.set(pair.running, loaded() + Math.min(roundMs, nowMs() - roundStartMs));
      say(`${pair.system.name}: warm-up round ${rounds.length} of ${workload}: ${digits(rounds.at(-1)!)}`);
    }
    const seconds = Math.round((nowMs() - startMs) / 1000);
    context.onWarmUp({ workload, system: pair.system.name, rounds, seconds, isSettled: hasSettled(rounds) });
  }
}

/** Calls `measure` once per round and system, alternating between the systems. */
export async function alternate(
  context: Context,
  pairs: readonly Pair[],
  measure: (pair: Pair) => Promise<void>,
): Promise<void> {
  for (let run = 0; run < context.extent.runs; run++) {
    for (const pair of pairs) {
      context.signal?.throwIfAborted();
      await measure(pair);
    }
  }
}

/** Warms up all systems on a workload, then measures them alternately. */
export async function warmTurns<W>(context: Context, pairs: readonly Pair[], turn: Turn<W>): Promise<void> {
  // Warm-up rounds are compared only with each other, so they include the start of their client.
  await warmUp(context, pairs, turn.workload, async (pair, windowMs) =>
    turn.figureOf(await turn.measure(pair, { warmUpMs: 0, windowMs })),
  );
  const { clientWarmUpMs: warmUpMs, windowMs } = context.extent;
  await alternate(context, pairs, async (pair) => {
    const window = await turn.measure(pair, { warmUpMs, windowMs });
    say(turn.describe(pair, window));
    turn.seen(pair, window);
  });
}
