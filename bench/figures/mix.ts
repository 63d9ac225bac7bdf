/* The mix: small batches to many partitions, which two consumer groups read at the tail. See bench/README.md. */
import { cpuSeconds } from "../measurement/machine.ts";
import { percentile } from "../measurement/statistics.ts";
import { ROUNDS_MIN } from "../measurement/warm-up.ts";
import { digits } from "../report/report.ts";
import { makeTopic } from "../systems/system.ts";
import type { MixClient, StartMixClient } from "../workloads/mix-client.ts";
import { type Context, type OnRound, type Pair, say } from "./context.ts";
import { deletingAfterAll } from "./topics.ts";
import { alternate, lackingMsOf, warmTurns, warmUp } from "./turns.ts";

/** Records per second. Near saturation, latency would measure only the queues of two overloaded cores. */
export const MIX_RATE = 400;
/** At the measured rate, the JIT compilers would need much longer to find the hot code. */
const WARM_UP_RATE = 2000;
const PARTITIONS = 200;
/** A system has kept up if this share of the records has arrived when the round's time is over. */
const ARRIVED_SHARE_MIN = 0.95;
const P99_MS_MAX = 100;
/** Six bisections of this range of rates have a resolution of 7 %. */
const SEARCH = { lowest: 125, highest: 8000, steps: 6 };

export interface MixLatencies {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly hasKeptUp: boolean;
}

export interface MixRound extends MixLatencies {
  readonly recordsPerCpuSecond: number;
}

export interface MixWorkload {
  /** Its name in the table of warm-ups. */
  readonly workload: string;
  readonly startClient: StartMixClient;
}

type Measure = (pair: Pair, load: { rate: number; windowMs: number }) => Promise<MixRound>;

/** `groups` has the latencies of each group in microseconds, in the order in which the records were due. */
export function latenciesOf(groups: readonly (readonly number[])[], rate: number): MixLatencies {
  const sorted = groups.flat().sort((one, other) => one - other);
  const hasKeptUp = groups.every((latencies) => {
    const arrived = latencies.filter((latency, index) => latency / 1e6 <= (latencies.length - index) / rate);
    return arrived.length >= ARRIVED_SHARE_MIN * latencies.length;
  });
  return { p50Ms: percentile(sorted, 0.5) / 1000, p99Ms: percentile(sorted, 0.99) / 1000, hasKeptUp };
}

/** The highest rate that has passed in a bisection on a logarithmic scale, or 0 if none has. */
export async function highestRate(passes: (rate: number) => Promise<boolean>): Promise<number> {
  let { lowest, highest } = SEARCH;
  let passed = 0;
  for (let step = 0; step < SEARCH.steps; step++) {
    const rate = Math.round(Math.sqrt(lowest * highest));
    if (await passes(rate)) passed = lowest = rate;
    else highest = rate;
  }
  return passed;
}

/** The last rounds of a warm-up have the measured rate, because the measured rounds are compared with them. */
const rateOf = (context: Context, pair: Pair): number =>
  lackingMsOf(context, pair) > ROUNDS_MIN * context.extent.warmUp.roundMs ? WARM_UP_RATE : MIX_RATE;

let topics = 0;

/** Gives each system a new topic and a client, which is idle between the system's rounds. */
function withClients(
  pairs: readonly Pair[],
  startClient: StartMixClient,
  use: (measure: Measure) => Promise<void>,
): Promise<void> {
  const topic = `mix-${++topics}`;
  return deletingAfterAll(pairs, [topic], async () => {
    using started = new DisposableStack();
    const clients = new Map<Pair, MixClient>();
    for (const pair of pairs) {
      await makeTopic(pair.running.brokers[0]!, { name: topic, partitions: PARTITIONS });
      clients.set(pair, started.use(startClient(pair.running, topic)));
    }
    // This round ends only after both groups have joined.
    await Promise.all(Array.from(clients.values(), (client) => client.round({ rate: MIX_RATE, windowMs: 1000 })));
    await use(async (pair, load) => {
      const before = cpuSeconds(pair.running.pids);
      const groups = await clients.get(pair)!.round(load);
      const recordsPerCpuSecond = groups[0]!.length / (cpuSeconds(pair.running.pids) - before);
      return { ...latenciesOf(groups, load.rate), recordsPerCpuSecond };
    });
  });
}

const describe = ({ system }: Pair, { recordsPerCpuSecond, p50Ms, p99Ms, hasKeptUp }: MixRound): string =>
  `${system.name}: ${digits(recordsPerCpuSecond)} records per broker CPU-second, ` +
  `p50 ${digits(p50Ms)} ms, p99 ${digits(p99Ms)} ms${hasKeptUp ? "" : ", did not keep up"}`;

/** Warms up on the mix, then calls `seen` with each measured round. */
export const mixRuns = (
  context: Context,
  pairs: readonly Pair[],
  { workload, startClient }: MixWorkload,
  seen: OnRound<MixRound>,
): Promise<void> =>
  withClients(pairs, startClient, (measure) =>
    warmTurns<MixRound>(context, pairs, {
      workload,
      measure: (pair, { windowMs }) => measure(pair, { rate: rateOf(context, pair), windowMs }),
      figureOf: ({ recordsPerCpuSecond }) => recordsPerCpuSecond,
      describe,
      seen,
    }),
  );

/** Warms up on the mix, then calls `seen` with each round's highest rate at which p99 stays under 100 ms. */
export const highestRateRuns = (
  context: Context,
  pairs: readonly Pair[],
  { workload, startClient }: MixWorkload,
  seen: OnRound,
): Promise<void> =>
  withClients(pairs, startClient, async (measure) => {
    await warmUp(context, pairs, workload, async (pair, windowMs) => {
      const round = await measure(pair, { rate: rateOf(context, pair), windowMs });
      return round.recordsPerCpuSecond;
    });
    await alternate(context, pairs, async (pair) => {
      const passes = async (rate: number): Promise<boolean> => {
        const round = await measure(pair, { rate, windowMs: context.extent.windowMs });
        say(`${describe(pair, round)}, at ${rate} records/s`);
        return round.p99Ms < P99_MS_MAX;
      };
      seen(pair, await highestRate(passes));
    });
  });
