/* The stages of the headline run, and the time that each may take. */
import { Crowd } from "../workloads/crowd.ts";
import { backlogRuns, withBacklogs } from "../figures/backlog.ts";
import { compactionRuns } from "../figures/compaction.ts";
import { type Context, type Pair, withSystem } from "../figures/context.ts";
import { endToEndRuns } from "../figures/end-to-end.ts";
import { gapAfterKill, gapAfterPause } from "../figures/failover.ts";
import { idleMegabytes } from "../figures/start.ts";
import { largeBatchRuns, megabytesOf } from "../figures/throughput.ts";
import { librdkafkaLoad } from "../workloads/librdkafka-load.ts";
import { residentBytes } from "../measurement/machine.ts";
import { end, type RunningBroker } from "../systems/system.ts";
import { MIX_CLUSTERS, MIX_RATE_STAGE, MIX_STAGES, MIX_TLS_STAGES } from "./mix-stages.ts";
import type { Stage, StageContext } from "./stage.ts";

const CONNECTIONS = 10_000;

/** The resident memory that 10,000 idle connections add to a broker. */
export async function megabytesOfConnections(broker: RunningBroker): Promise<number> {
  const [crowd, before] = [new Crowd(broker), residentBytes(broker.pid)];
  try {
    await crowd.resize(CONNECTIONS);
    return (residentBytes(broker.pid) - before) / 1e6;
  } finally {
    for (const connection of crowd.connections) connection.close();
  }
}

/** Every round has a new cluster, which loses a broker in the end. */
async function cold({ systems, extent, record, signal }: StageContext): Promise<void> {
  for (let run = 0; run < extent.runs; run++) {
    for (const system of systems) {
      signal?.throwIfAborted();
      await withSystem(system, { restartsBrokers: false }, async (running) => {
        record("startup", { system }, running.startMs);
        record("memoryIdle", { system }, await idleMegabytes(running));
        record("memoryConnections", { system }, await megabytesOfConnections(running.brokers[0] as RunningBroker));
        record("failoverPause", { system }, await gapAfterPause(running));
        record("failoverKill", { system }, await gapAfterKill(running));
        // Kafka's clean shutdown would wait for a controller quorum that no longer exists.
        await end(running.pids, 0);
      });
    }
  }
}

function produceWithJava(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const { record } = context;
  return largeBatchRuns(context, pairs, "produce, Java client", (pair, round) => {
    record("produceJava", pair, round.megabytesPerCpuSecond);
    record("throughputJava", pair, round.megabytesPerSecond);
    record("memoryLoaded", pair, round.residentMegabytes);
  });
}

/** The first load on new clusters, whose first round is the cold figure. */
function produceFromCold(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const onWarmUp: Context["onWarmUp"] = (warmUp) => {
    context.onWarmUp(warmUp);
    const pair = pairs.find(({ system }) => system.name === warmUp.system)!;
    context.record("produceCold", pair, megabytesOf(warmUp.rounds[0]!));
  };
  return produceWithJava({ ...context, onWarmUp }, pairs);
}

async function produceWithLibrdkafka(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const client = { ...context.client, load: await librdkafkaLoad() };
  await largeBatchRuns({ ...context, client }, pairs, "produce, librdkafka", (pair, round) => {
    context.record("produceLibrdkafka", pair, round.megabytesPerCpuSecond);
    context.record("throughputLibrdkafka", pair, round.megabytesPerSecond);
  });
}

const JAVA: Stage = {
  name: "java",
  seconds: 1000,
  measuredSeconds: 280,
  times: { clientWarmUpMs: 10_000, windowMs: 15_000 },
  run: produceFromCold,
};

const LIBRDKAFKA: Stage = {
  name: "librdkafka",
  seconds: 600,
  measuredSeconds: 210,
  // This client has no JIT compiler.
  times: { clientWarmUpMs: 2000, windowMs: 15_000 },
  run: produceWithLibrdkafka,
};

const COMPACTION: Stage = {
  name: "compaction",
  seconds: 500,
  measuredSeconds: 300,
  times: { clientWarmUpMs: 3000, windowMs: 10_000 },
  run: (context, pairs) =>
    compactionRuns(context, pairs, (pair, { seconds, brokerCpuSeconds, p99BeforeMs, p99DuringMs }) => {
      context.record("compaction", pair, seconds);
      context.record("compactionCpu", pair, brokerCpuSeconds);
      context.record("compactionLatency", pair, p99DuringMs / p99BeforeMs);
    }),
};

/** The produce ratio differs more between pairs of clusters than between the rounds of one pair. */
const repetition = (pair: number): Stage[] =>
  [JAVA, LIBRDKAFKA].map((stage) => ({ ...stage, name: `${stage.name}-${pair}`, pair }));

/** A stage of batched produce on the clusters of the mix, with rounds of 10 s. */
const afterMix = (stage: Stage): Stage => ({
  ...stage,
  clusters: MIX_CLUSTERS,
  times: { ...stage.times, windowMs: 10_000 },
});

/** The stages of `--produce`, the most important first. */
export const PRODUCE_STAGES: readonly Stage[] = [
  ...MIX_STAGES,
  afterMix({ ...JAVA, seconds: 510, measuredSeconds: 230, run: produceWithJava }),
  MIX_RATE_STAGE,
  afterMix({ ...LIBRDKAFKA, seconds: 380, measuredSeconds: 160 }),
  ...MIX_TLS_STAGES,
  // Its clusters are new, so it needs more time for the warm-up.
  { ...COMPACTION, seconds: 850 },
];

/** Stages share one cluster per system where they can, so that Kafka's JVMs stay warm. */
export const STAGES: readonly Stage[] = [
  {
    name: "cold",
    hasOwnClusters: true,
    seconds: 550,
    measuredSeconds: 0,
    times: { clientWarmUpMs: 0, windowMs: 0 },
    run: cold,
  },
  ...MIX_STAGES,
  MIX_RATE_STAGE,
  ...MIX_TLS_STAGES,
  ...repetition(1),
  ...repetition(2),
  JAVA,
  LIBRDKAFKA,
  {
    name: "latency",
    seconds: 650,
    measuredSeconds: 235,
    times: { clientWarmUpMs: 10_000, windowMs: 10_000 },
    run: (context, pairs) => endToEndRuns(context, pairs, (pair, { p99 }) => context.record("latency", pair, p99)),
  },
  {
    name: "backlog",
    seconds: 450,
    measuredSeconds: 115,
    times: { clientWarmUpMs: 0, windowMs: 10_000 },
    run: (context, pairs) =>
      withBacklogs(context, pairs, () =>
        backlogRuns(context, pairs, (pair, megabytes) => context.record("backlog", pair, megabytes)),
      ),
  },
  COMPACTION,
];
