/* The stages of the headline run, and the time that each may take. */
import { Crowd } from "../workloads/crowd.ts";
import { BACKLOG_WORKLOAD, backlogRuns, withBacklogs } from "../figures/backlog.ts";
import { COMPACTION_WORKLOAD, compactionRuns } from "../figures/compaction.ts";
import { type Context, type Extent, type Pair, withSystem } from "../figures/context.ts";
import { END_TO_END_WORKLOAD, endToEndRuns } from "../figures/end-to-end.ts";
import { gapAfterKill, gapAfterPause } from "../figures/failover.ts";
import { idleMegabytes } from "../figures/start.ts";
import { largeBatchRuns, megabytesOf } from "../figures/throughput.ts";
import { librdkafkaLoad } from "../workloads/librdkafka-load.ts";
import { residentBytes } from "../measurement/machine.ts";
import { end, type RunningBroker, type System } from "../systems/system.ts";
import type { HeadlineId } from "./result.ts";

export interface StageContext extends Context {
  /** Stores the value of one round. */
  readonly record: (id: HeadlineId, of: { readonly system: Pick<System, "name"> }, value: number) => void;
}

export interface Stage {
  readonly name: string;
  /** The workload that the stage warms up on. A stage without one measures cold clusters of its own. */
  readonly workload?: string;
  /** The stage should end this long after the start of the run. Time that a stage does not use goes to the next one. */
  readonly endsAtSeconds: number;
  /** The part of the stage's time that is kept for its measured rounds. */
  readonly measuredSeconds: number;
  readonly times: Pick<Extent, "clientWarmUpMs" | "windowMs">;
  run(context: StageContext, pairs: readonly Pair[]): Promise<void>;
}

const CONNECTIONS = 10_000;
const JAVA_WORKLOAD = "produce, Java client";
const LIBRDKAFKA_WORKLOAD = "produce, librdkafka";

async function megabytesOfConnections(broker: RunningBroker): Promise<number> {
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
  const onWarmUp: Context["onWarmUp"] = (warmUp) => {
    context.onWarmUp(warmUp);
    // This stage is the first load on the clusters, so its first round is the cold figure.
    record("produceCold", pairs.find(({ system }) => system.name === warmUp.system)!, megabytesOf(warmUp.rounds[0]!));
  };
  return largeBatchRuns({ ...context, onWarmUp }, pairs, JAVA_WORKLOAD, (pair, round) => {
    record("produceJava", pair, round.megabytesPerCpuSecond);
    record("throughputJava", pair, round.megabytesPerSecond);
    record("memoryLoaded", pair, round.residentMegabytes);
  });
}

async function produceWithLibrdkafka(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const client = { ...context.client, load: await librdkafkaLoad() };
  await largeBatchRuns({ ...context, client }, pairs, LIBRDKAFKA_WORKLOAD, (pair, round) => {
    context.record("produceLibrdkafka", pair, round.megabytesPerCpuSecond);
    context.record("throughputLibrdkafka", pair, round.megabytesPerSecond);
  });
}

/** The run is stopped at this time, whatever it has measured. */
export const RUN_SECONDS_MAX = 3580;

/** All stages with a workload share one cluster per system, so that Kafka's JVMs stay warm. */
export const STAGES: readonly Stage[] = [
  { name: "cold", endsAtSeconds: 330, measuredSeconds: 0, times: { clientWarmUpMs: 0, windowMs: 0 }, run: cold },
  {
    name: "java",
    workload: JAVA_WORKLOAD,
    endsAtSeconds: 1250,
    measuredSeconds: 170,
    times: { clientWarmUpMs: 10_000, windowMs: 15_000 },
    run: produceWithJava,
  },
  {
    name: "librdkafka",
    workload: LIBRDKAFKA_WORKLOAD,
    endsAtSeconds: 1900,
    measuredSeconds: 125,
    // This client has no JIT compiler.
    times: { clientWarmUpMs: 2000, windowMs: 15_000 },
    run: produceWithLibrdkafka,
  },
  {
    name: "latency",
    workload: END_TO_END_WORKLOAD,
    endsAtSeconds: 2500,
    measuredSeconds: 140,
    times: { clientWarmUpMs: 10_000, windowMs: 10_000 },
    run: (context, pairs) => endToEndRuns(context, pairs, (pair, { p99 }) => context.record("latency", pair, p99)),
  },
  {
    name: "backlog",
    workload: BACKLOG_WORKLOAD,
    endsAtSeconds: 3000,
    measuredSeconds: 70,
    times: { clientWarmUpMs: 0, windowMs: 10_000 },
    run: (context, pairs) =>
      withBacklogs(context, pairs, () =>
        backlogRuns(context, pairs, (pair, megabytes) => context.record("backlog", pair, megabytes)),
      ),
  },
  {
    name: "compaction",
    workload: COMPACTION_WORKLOAD,
    endsAtSeconds: 3500,
    measuredSeconds: 100,
    times: { clientWarmUpMs: 500, windowMs: 500 },
    run: (context, pairs) =>
      compactionRuns(context, pairs, (pair, { seconds }) => context.record("compaction", pair, seconds)),
  },
];
