/* The stages that `make bench-aims` runs after the headline stages. */
import { backlogRuns, withBacklogs } from "../figures/backlog.ts";
import { catchUpRuns } from "../figures/catch-up.ts";
import { type OnRound, type Pair, withPairs } from "../figures/context.ts";
import { floorRatios } from "../figures/floor.ts";
import { cleanRestartRuns } from "../figures/hosting.ts";
import { withOldBacklogs } from "../figures/old-backlog.ts";
import { singleRecordRuns } from "../figures/single-records.ts";
import { busyTailRuns, efficiencyOf } from "../figures/tail.ts";
import { largeBatchRuns, lz4Runs, smallRecordRuns } from "../figures/throughput.ts";
import { promptDeletion } from "../figures/topics.ts";
import { tidemarkSystem } from "../../test/harness/systems/tidemark-system.ts";
import type { FigureId } from "./result.ts";
import type { Stage, StageContext } from "./stage.ts";
import { COLD } from "./stages.ts";

const JAVA_CLIENT = { clientWarmUpMs: 10_000, windowMs: 10_000 };
const NODE_CLIENT = { clientWarmUpMs: 0, windowMs: 10_000 };

const recording =
  ({ record }: StageContext, id: FigureId): OnRound =>
  (pair, value) =>
    record(id, pair, value);

const single = (context: StageContext, pairs: readonly Pair[]): Promise<void> =>
  singleRecordRuns(context, pairs, (pair, { recordsPerCpuSecond, p50 }) => {
    context.record("produceSingle", pair, recordsPerCpuSecond);
    context.record("singleLatency", pair, p50);
  });

const tail = (context: StageContext, pairs: readonly Pair[]): Promise<void> =>
  busyTailRuns(context, pairs, (pair, window) => context.record("tail", pair, efficiencyOf(window)));

async function floor({ extent, record }: StageContext, pairs: readonly Pair[]): Promise<void> {
  const tidemark = pairs.find(({ system }) => system.name === "Tidemark")!;
  const ratios = await floorRatios(extent, tidemark);
  for (const ratio of ratios.large("recordsPerCpuSecond")) record("produceFloor", tidemark, ratio);
  for (const ratio of ratios.single("p50")) record("singleLatencyFloor", tidemark, ratio);
}

/** Other workloads may have deoptimized the fetch path, and an old backlog takes less than a CPU-second to read. */
function warmUpFetchesAgain(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const { warmUp } = context.extent;
  const extent = { ...context.extent, runs: 0, warmUp: { ...warmUp, roundMs: warmUp.roundMs / 6 } };
  return withBacklogs(context, pairs, () => backlogRuns({ ...context, extent }, pairs, () => undefined));
}

/** The old backlogs age during two other workloads. */
function singleAndReads(context: StageContext, pairs: readonly Pair[]): Promise<void> {
  const seen = { cached: recording(context, "oldBacklogCached"), evicted: recording(context, "oldBacklogEvicted") };
  return withOldBacklogs(context, pairs, seen, async () => {
    await single(context, pairs);
    await catchUpRuns(context, pairs, recording(context, "catchUp"));
    await warmUpFetchesAgain(context, pairs);
  });
}

const tls = (context: StageContext): Promise<void> =>
  withPairs(context, { hasTls: true, config: promptDeletion }, (pairs) =>
    largeBatchRuns(context, pairs, "produce over TLS", (pair, { megabytesPerCpuSecond }) =>
      context.record("produceTls", pair, megabytesPerCpuSecond),
    ),
  );

/** Only Tidemark: Kafka's rounds would take many minutes. */
const restart = (context: StageContext): Promise<void> =>
  cleanRestartRuns({ ...context, systems: [tidemarkSystem] }, (pair, { stopSeconds, startSeconds }) => {
    context.record("partitionsStop", pair, stopSeconds);
    context.record("partitionsStart", pair, startSeconds);
  });

/** The stages on the shared clusters come first, because the others stop those clusters. */
export const AIM_STAGES: readonly Stage[] = [
  {
    name: "small",
    seconds: 550,
    measuredSeconds: 235,
    times: JAVA_CLIENT,
    run: (context, pairs) => smallRecordRuns(context, pairs, recording(context, "produceSmall")),
  },
  {
    name: "lz4",
    seconds: 550,
    measuredSeconds: 235,
    times: JAVA_CLIENT,
    run: (context, pairs) => lz4Runs(context, pairs, recording(context, "produceLz4")),
  },
  { name: "single-and-reads", seconds: 1000, measuredSeconds: 200, times: NODE_CLIENT, run: singleAndReads },
  { name: "floor", seconds: 120, measuredSeconds: 115, times: NODE_CLIENT, run: floor },
  {
    name: "tail",
    seconds: 850,
    measuredSeconds: 450,
    times: { ...JAVA_CLIENT, clientWarmUpMs: 20_000 },
    run: tail,
  },
  { name: "tls", hasOwnClusters: true, seconds: 950, measuredSeconds: 265, times: JAVA_CLIENT, run: tls },
  { name: "restart", seconds: 600, ...COLD, run: restart },
];
