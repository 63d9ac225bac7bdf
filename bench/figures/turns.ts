import type { WindowTimes } from "../workloads/load.ts";
import { isDisturbed, lastWarmUpRounds } from "../measurement/disturbance.ts";
import { alternateTimes, ATTEMPTS, untilUndisturbed } from "../measurement/rounds.ts";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { digits } from "../report/report.ts";
import type { Running } from "../../test/harness/systems/system.ts";
import { hasSettled, needsRound, ROUNDS_MIN } from "../measurement/warm-up.ts";
import { type Context, type Figures, note, type Pair, say } from "./context.ts";

/** A workload that is measured in rounds. */
export interface Turn<W> {
  /** Its name in the table of warm-ups. */
  readonly workload: string;
  measure(pair: Pair, times: WindowTimes): Promise<W>;
  /** The work per broker CPU-second, which shows whether a system is warm. */
  figureOf(window: W): number;
  describe(pair: Pair, window: W): string;
  /** Called with each round that counts, after the last round. */
  seen(pair: Pair, window: W): void;
}

/** One round of a warm-up. Resolves to the work per broker CPU-second. */
export type Round = (pair: Pair, windowMs: number) => Promise<number>;

/** Ends the warm-up of a noisy workload in a run without a deadline. */
const ROUNDS_MAX = 30;

/** How long each cluster has been under warm-up load since its start. */
const loadedMs = new WeakMap<Running, number>();

const isKafka = ({ system }: Pair): boolean => system.name === "Apache Kafka";

/** The part of a cluster's minimum time under load that it still lacks. */
function lackingMsOf({ extent: { warmUp: rule } }: Context, pair: Pair): number {
  return (isKafka(pair) ? rule.kafkaMinimumMs : rule.tidemarkMinimumMs) - (loadedMs.get(pair.running) ?? 0);
}

/**
 * Warms up each system on one workload, and reports each warm-up to the context. Kafka goes first: if time runs short,
 * it is Tidemark that is measured too early. Resolves to the last rounds of each system.
 */
export async function warmUp(
  context: Context,
  pairs: readonly Pair[],
  workload: string,
  round: Round,
): Promise<Figures> {
  const { roundMs } = context.extent.warmUp;
  const { warmUpUntilMs = Number.POSITIVE_INFINITY } = context;
  const ordered = pairs.toSorted((one, other) => Number(isKafka(other)) - Number(isKafka(one)));
  const last: Figures = {};
  for (const [index, pair] of ordered.entries()) {
    const [rounds, startMs] = [[] as number[], nowMs()];
    // This round, and the fewest rounds that the remaining systems need.
    const neededRounds = 1 + (ordered.length - 1 - index) * ROUNDS_MIN;
    const progress = () => {
      const neededMs = (neededRounds * (nowMs() - startMs)) / Math.max(1, rounds.length);
      const hasTimeLeft = rounds.length < ROUNDS_MAX && nowMs() + neededMs <= warmUpUntilMs;
      return { rounds, lackingMs: lackingMsOf(context, pair), hasTimeLeft };
    };
    while (needsRound(progress())) {
      context.signal?.throwIfAborted();
      const roundStartMs = nowMs();
      rounds.push(await round(pair, roundMs));
      loadedMs.set(pair.running, (loadedMs.get(pair.running) ?? 0) + Math.min(roundMs, nowMs() - roundStartMs));
      say(`${pair.system.name}: warm-up round ${rounds.length} of ${workload}: ${digits(rounds.at(-1)!)}`);
    }
    const seconds = Math.round((nowMs() - startMs) / 1000);
    context.onWarmUp({ workload, system: pair.system.name, rounds, seconds, isSettled: hasSettled(rounds) });
    last[pair.system.name] = lastWarmUpRounds(rounds);
  }
  return last;
}

interface Attempt<W> {
  readonly figures: Figures;
  readonly windows: [Pair, W][];
}

async function measureAttempt<W>(context: Context, pairs: readonly Pair[], turn: Turn<W>): Promise<Attempt<W>> {
  const { clientWarmUpMs: warmUpMs, windowMs } = context.extent;
  const attempt: Attempt<W> = { figures: {}, windows: [] };
  await alternateTimes(context.extent.runs, pairs, async (pair) => {
    context.signal?.throwIfAborted();
    const window = await turn.measure(pair, { warmUpMs, windowMs });
    say(turn.describe(pair, window));
    note(attempt.figures, pair.system.name, turn.figureOf(window));
    attempt.windows.push([pair, window]);
  });
  return attempt;
}

/** Warms up all systems on a workload, then measures them alternately. A disturbed measurement is repeated. */
export async function warmTurns<W>(context: Context, pairs: readonly Pair[], turn: Turn<W>): Promise<void> {
  const { workload } = turn;
  // Warm-up rounds include the start of their client.
  const warm = await warmUp(context, pairs, workload, async (pair, windowMs) =>
    turn.figureOf(await turn.measure(pair, { warmUpMs: 0, windowMs })),
  );
  const discarded: Figures[] = [];
  const attempt = await untilUndisturbed({
    attempts: ATTEMPTS,
    measure: () => measureAttempt(context, pairs, turn),
    isDisturbed: ({ figures }) => isDisturbed(figures, warm),
    discard({ figures }) {
      say(`${workload} is disturbed: a system is slower than in its warm-up, so the rounds are repeated`);
      discarded.push(figures);
    },
  });
  if (discarded.length > 0)
    context.onDisturbance?.({ workload, warmUp: warm, attempts: [...discarded, attempt.figures] });
  for (const [pair, window] of attempt.windows) turn.seen(pair, window);
}
