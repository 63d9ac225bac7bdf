/* The stages that measure the mix. */
import type { Pair } from "../figures/context.ts";
import { CURVE_RATES, type MeasureMix, MIX_PARTITIONS, type MixWindow, withMix } from "../figures/mix.ts";
import { alternate, lackingMsOf, warmUp } from "../figures/turns.ts";
import { javaMix, librdkafkaMix } from "../workloads/mix-client.ts";
import type { Stage, StageContext } from "./stage.ts";

/** At a low rate, the JIT compilers would need much longer to find the hot code. */
export const WARM_UP_RATE = 2000;
const LEAD_IN_MS_MIN = 2000;
const HIGHER_RATES = [8000, 16_000, 32_000, 64_000];
/** Far below the share of a sustained rate, so that one stall does not end the search. */
const OVERLOADED_SHARE = 0.75;
/** With 200 partitions, Kafka leaves too little of two cores idle. */
const LATENCY_LOAD = { rate: 125, partitions: 6 };
const CLIENTS = { librdkafka: librdkafkaMix, "Java clients": javaMix };

type Offer = (pair: Pair, rate: number) => Promise<MixWindow>;

interface Plan extends Pick<Stage, "seconds" | "measuredSeconds" | "times"> {
  readonly partitions: number;
  rounds(context: StageContext, pairs: readonly Pair[], offer: Offer): Promise<void>;
}

const CURVE: Plan = {
  seconds: 1200,
  measuredSeconds: 480,
  times: { clientWarmUpMs: 6000, windowMs: 5000 },
  partitions: MIX_PARTITIONS,
  async rounds({ extent }, pairs, offer) {
    // Each pass has all rates, so a slow minute of the machine affects only one round of a point.
    for (let run = 0; run < extent.runs; run++) {
      for (const rate of CURVE_RATES) for (const pair of pairs) await offer(pair, rate);
    }
  },
};

const LATENCY: Plan = {
  seconds: 75,
  measuredSeconds: 60,
  times: { clientWarmUpMs: 2000, windowMs: 5000 },
  partitions: LATENCY_LOAD.partitions,
  rounds: (context, pairs, offer) =>
    alternate(context, pairs, async (pair) => void (await offer(pair, LATENCY_LOAD.rate))),
};

const HIGHEST_RATE: Plan = {
  seconds: 110,
  measuredSeconds: 100,
  times: { clientWarmUpMs: 6000, windowMs: 6000 },
  partitions: MIX_PARTITIONS,
  async rounds(_context, pairs, offer) {
    const remaining = new Set(pairs);
    for (const rate of HIGHER_RATES) {
      for (const pair of remaining) {
        if ((await offer(pair, rate)).deliveredRate < OVERLOADED_SHARE * rate) remaining.delete(pair);
      }
    }
  },
};

function stageOf(name: string, plan: Plan, client: keyof typeof CLIENTS = "librdkafka"): Stage {
  const isSecure = name.includes("tls");
  const workload = `${client} ${isSecure ? "with TLS and SCRAM" : "in plaintext"}`;
  const measureAll = async (context: StageContext, pairs: readonly Pair[], measure: MeasureMix): Promise<void> => {
    const { clientWarmUpMs: warmUpMs, windowMs } = context.extent;
    // The other plans follow the curve's warm-up, except on the new clusters of a resumed run.
    const cold = pairs.filter((pair) => plan === CURVE || lackingMsOf(context, pair) > 0);
    await warmUp(context, cold, plan === CURVE ? workload : name, async (pair, roundMs) => {
      const window = await measure(pair, { rate: WARM_UP_RATE, warmUpMs, windowMs: roundMs - warmUpMs });
      return window.deliveredRate / window.brokerCores;
    });
    const p99sMs = new Map<Pair, number>();
    await plan.rounds(context, pairs, async (pair, rate) => {
      context.signal?.throwIfAborted();
      // While a system's queues still fill, it delivers less than in its steady state.
      const fillMs = plan === CURVE ? LEAD_IN_MS_MIN + 2 * (p99sMs.get(pair) ?? warmUpMs) : warmUpMs;
      const window = await measure(pair, { rate, warmUpMs: Math.min(warmUpMs, fillMs), windowMs });
      p99sMs.set(pair, window.p99Ms);
      context.onMixRound({ workload, system: pair.system.name, ...window });
      return window;
    });
  };
  const run: Stage["run"] = async (context, pairs) =>
    withMix(pairs, { ...plan, startClient: await CLIENTS[client]() }, (measure) => measureAll(context, pairs, measure));
  return { ...plan, name, isSecure, run };
}

export const MIX_STAGES: readonly Stage[] = ["mix-tls", "mix"].flatMap((prefix) => [
  stageOf(`${prefix}-librdkafka`, CURVE),
  stageOf(`${prefix}-latency`, LATENCY),
  stageOf(`${prefix}-rate`, HIGHEST_RATE),
  { ...stageOf(`${prefix}-java`, CURVE, "Java clients"), seconds: 750 },
]);
