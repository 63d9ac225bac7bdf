/* The stages that measure the mix. */
import type { Pair } from "../figures/context.ts";
import { highestRateRuns, mixRuns } from "../figures/mix.ts";
import { promptDeletion } from "../figures/topics.ts";
import { requiredJars } from "../systems/jars.ts";
import type { StartOptions } from "../systems/system.ts";
import { javaMix, librdkafkaMix, type StartMixClient } from "../workloads/mix-client.ts";
import { MIX_VARIANTS, type MixVariant } from "./result.ts";
import type { Stage, StageContext } from "./stage.ts";

/** Without the compaction stage's short cleaner backoff, whose cost would count at the mix's low rate. */
export const MIX_CLUSTERS: StartOptions = { config: promptDeletion };
const SECURE: StartOptions = { ...MIX_CLUSTERS, hasTls: true, hasScram: true };

const javaClients = async (): Promise<StartMixClient> => javaMix(await requiredJars());

function measuring(variant: MixVariant, clients: () => Promise<StartMixClient>): Omit<Stage, "name" | "seconds"> {
  const workload = MIX_VARIANTS[variant];
  return {
    measuredSeconds: 110,
    times: { clientWarmUpMs: 0, windowMs: 10_000 },
    run: async (context, pairs) =>
      mixRuns(context, pairs, { workload, startClient: await clients() }, (pair, round) => {
        context.record(`${variant}Cpu`, pair, 1e6 / round.recordsPerCpuSecond);
        context.record(`${variant}P50`, pair, round.p50Ms);
        context.record(`${variant}P99`, pair, round.p99Ms);
        if (!round.hasKeptUp) context.onOverload({ workload, system: pair.system.name });
      }),
  };
}

/** An earlier stage has run the same workload, so the warm-up has short rounds. */
async function highestRate(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const { warmUp } = context.extent;
  const extent = { ...context.extent, warmUp: { ...warmUp, roundMs: warmUp.roundMs / 3 } };
  const mix = { workload: "mix, highest rate", startClient: await librdkafkaMix() };
  await highestRateRuns({ ...context, extent }, pairs, mix, (pair, rate) => context.record("mixRate", pair, rate));
}

export const MIX_STAGES: readonly Stage[] = [
  { name: "mix-librdkafka", clusters: MIX_CLUSTERS, seconds: 790, ...measuring("mixLibrdkafka", librdkafkaMix) },
  { name: "mix-java", clusters: MIX_CLUSTERS, seconds: 340, ...measuring("mixJava", javaClients) },
];

export const MIX_RATE_STAGE: Stage = {
  name: "mix-rate",
  clusters: MIX_CLUSTERS,
  seconds: 280,
  measuredSeconds: 200,
  times: { clientWarmUpMs: 0, windowMs: 3000 },
  run: highestRate,
};

export const MIX_TLS_STAGES: readonly Stage[] = [
  { name: "mix-tls-librdkafka", clusters: SECURE, seconds: 730, ...measuring("mixTlsLibrdkafka", librdkafkaMix) },
  { name: "mix-tls-java", clusters: SECURE, seconds: 340, ...measuring("mixTlsJava", javaClients) },
];
