/* The stages of the headline run, and the time that each may take. */
import { Crowd } from "../workloads/crowd.ts";
import { backlogRuns, withBacklogs } from "../figures/backlog.ts";
import { compactionRuns } from "../figures/compaction.ts";
import { type Context, type Pair, withSystem } from "../figures/context.ts";
import { endToEndRuns } from "../figures/end-to-end.ts";
import { gapAfter } from "../figures/failover.ts";
import { largeBatchRuns, megabytesOf } from "../figures/throughput.ts";
import { alternateTimes } from "../measurement/rounds.ts";
import { librdkafkaLoad } from "../workloads/librdkafka-load.ts";
import { residentBytes, sleep } from "../../test/harness/measurement/machine.ts";
import { end, type StartOptions } from "../../test/harness/systems/system.ts";
import type { Stage, StageContext } from "./stage.ts";

const UNTIMED = { measuredSeconds: 0, times: { clientWarmUpMs: 0, windowMs: 0 } };
export const COLD = { ...UNTIMED, hasOwnClusters: true } as const;

/** Gives every round a new cluster. */
function coldRounds(options: StartOptions, round: (context: StageContext, pair: Pair) => Promise<void>): Stage["run"] {
  return async (context) => {
    await alternateTimes(context.extent.runs, context.systems, async (system) => {
      context.signal?.throwIfAborted();
      await withSystem(system, { ...options, restartsBrokers: false }, async (running) => {
        await round(context, { system, running });
        // Kafka's clean shutdown would wait for a controller quorum that may no longer exist.
        await end(running.pids, 0);
      });
    });
  };
}

const startAndKill = coldRounds({}, async ({ record }, pair) => {
  record("startup", pair, pair.running.startMs);
  record("failoverKill", pair, await gapAfter(pair.running, "SIGKILL"));
});

const pause = coldRounds({}, async ({ record }, pair) => {
  record("failoverPause", pair, await gapAfter(pair.running, "SIGSTOP"));
});

const packaged = coldRounds({ isAlone: true }, async ({ record }, pair) => {
  const broker = pair.running.brokers[0]!;
  await sleep(5000);
  const [crowd, idleBytes] = [new Crowd(broker), residentBytes(broker.pid)];
  record("packagedIdle", pair, idleBytes / 1e6);
  try {
    await crowd.resize(10_000);
    record("packagedConnections", pair, (residentBytes(broker.pid) - idleBytes) / 1e6);
  } finally {
    for (const connection of crowd.connections) connection.close();
  }
});

/** The first load on new clusters, whose first round is the cold figure. */
function produceFromCold(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const onWarmUp: Context["onWarmUp"] = (warmUp) => {
    context.onWarmUp(warmUp);
    const pair = pairs.find(({ system }) => system.name === warmUp.system)!;
    context.record("produceCold", pair, megabytesOf(warmUp.rounds[0]!));
  };
  return largeBatchRuns({ ...context, onWarmUp }, pairs, "produce, Java client", (pair, round) => {
    context.record("produceJava", pair, round.megabytesPerCpuSecond);
    context.record("throughputJava", pair, round.megabytesPerSecond);
  });
}

async function produceWithLibrdkafka(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const client = { ...context.client, load: await librdkafkaLoad() };
  await largeBatchRuns({ ...context, client }, pairs, "produce, librdkafka", (pair, round) => {
    context.record("produceLibrdkafka", pair, round.megabytesPerCpuSecond);
    context.record("throughputLibrdkafka", pair, round.megabytesPerSecond);
    context.record("memoryLoaded", pair, round.residentMegabytes);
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
  times: { clientWarmUpMs: 2000, windowMs: 10_000 },
  run: produceWithLibrdkafka,
};

const COMPACTION: Stage = {
  name: "compaction",
  seconds: 300,
  measuredSeconds: 100,
  times: UNTIMED.times,
  run: (context, pairs) =>
    compactionRuns(context, pairs, (pair, { seconds, brokerCpuSeconds }) => {
      context.record("compaction", pair, seconds);
      context.record("compactionCpu", pair, brokerCpuSeconds);
    }),
};

/** The produce ratio differs more between pairs of clusters than between the rounds of one pair. */
const repetition = (pair: number): Stage[] =>
  [JAVA, LIBRDKAFKA].map((stage) => ({ ...stage, name: `${stage.name}-${pair}`, pair }));

/** Stages share one cluster per system where they can, so that Kafka's JVMs stay warm. */
export const STAGES: readonly Stage[] = [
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
  { name: "packaged", seconds: 200, ...COLD, run: packaged },
  { name: "cold", seconds: 300, ...COLD, run: startAndKill },
  { name: "pause", seconds: 300, ...COLD, run: pause },
];

/** The stages of `--short` in their order, with their seconds for three rounds. */
const SHORT_PLAN: Record<string, [planned: number, measured: number]> = {
  // This stage includes the first warm-up of the clusters.
  librdkafka: [850, 90],
  compaction: [180, 55],
  packaged: [70, 0],
  cold: [120, 0],
};

export const SHORT_STAGES: readonly Stage[] = Object.entries(SHORT_PLAN).map(([name, [seconds, measuredSeconds]]) => {
  return { ...STAGES.find((stage) => stage.name === name)!, seconds, measuredSeconds };
});
