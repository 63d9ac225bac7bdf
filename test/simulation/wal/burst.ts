import { WAL_LIMITS } from "../../../broker/storage/wal/wal-limits.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Scenario, Trial } from "../demotion/trial.ts";
import { scenarioRunPlanOf } from "../demotion/degradation-plan.ts";
import type { RunPlan } from "../plan.ts";
import type { TopicPlan } from "../workload.ts";

/* Brokers whose volumes limit the fsyncs get a burst, and must return to their write-ahead logs after it. */

const KIB = 1024;
const BROKERS = 2;
const PARTITIONS = 24;
const SYNCS_PER_SECOND = 200;
/** More writes than the volume has fsyncs. During one fsync of every partition, they fill a commit several times. */
const LOAD = { acks: -1, isIdempotent: true, intervalMs: 60, paddingBytes: 120 } as const;
const SETTLE_MS = 3000;
const WINDOW_MS = 2000;
/** Reclaiming and checkpoints need fewer. Logs that bypass the ring take nearly all. */
const OTHER_SYNCS_SHARE_MAX = 0.3;

const LIMITS = {
  ...WAL_LIMITS,
  ringBytesMax: 8192 * KIB,
  commitBytesMax: 8 * KIB,
  entryBytesMax: 6 * KIB,
  heldBytesMax: 256 * KIB,
  busyLogsMin: 0,
};

/** Fails the run if the brokers use many of their fsyncs for anything but commits, or make no progress. */
function expectCommits(trial: Trial, when: string): void {
  const { brokers } = trial.cluster;
  const otherSyncs = (): number =>
    brokers.reduce((sum, { device }) => sum + device.syncCount, 0) - trial.facts.counters.walCommits;
  trial.runFor(SETTLE_MS);
  const before = otherSyncs();
  const { counters } = trial.facts;
  const { walCommits, ackedRecords } = counters;
  trial.runFor(WINDOW_MS);
  trial.fail(0, counters.walCommits === walCommits ? `${when}, the write-ahead logs commit nothing` : null);
  trial.fail(0, counters.ackedRecords === ackedRecords ? `${when}, no record is acknowledged` : null);
  const share = (otherSyncs() - before) / ((brokers.length * SYNCS_PER_SECOND * WINDOW_MS) / 1000);
  const problem = `${when}, ${Math.round(100 * share)} % of the volumes' fsyncs bypass the write-ahead log`;
  trial.fail(0, share > OTHER_SYNCS_SHARE_MAX ? problem : null);
}

const BURST: Scenario = {
  name: "burst",
  reasons: [],
  inject(_faults, { cluster, client, plan }) {
    client.addProducer(plan.topic, LOAD);
    for (const { device } of cluster.brokers) device.syncsPerSecond = SYNCS_PER_SECOND;
  },
  expect(trial) {
    const { cluster, random } = trial;
    expectCommits(trial, "before the burst");
    // The producers send their backlog when the disks continue.
    const untilUs = cluster.scheduler.nowUs + random.between(300, 900) * 1000;
    for (const { device } of cluster.brokers) device.stalledUntilUs = untilUs;
    expectCommits(trial, "after the burst");
    for (const { device } of cluster.brokers) device.syncsPerSecond = Number.POSITIVE_INFINITY;
  },
};

export function burstRunPlanOf(random: SeededRandom): RunPlan {
  const plan = scenarioRunPlanOf(BURST, random);
  const size = { partitionCount: PARTITIONS, firstPartitionCount: PARTITIONS, replicationFactor: BROKERS };
  const topic: TopicPlan = { ...plan.workload.topics[0]!, ...size, config: { "flush.messages": "1" } };
  return {
    ...plan,
    // A file is synced before it is closed.
    cluster: { ...plan.cluster, brokerCount: BROKERS, machineOf: [0, 1], logFilesMax: 4 * PARTITIONS },
    workload: { ...plan.workload, topics: [topic] },
    degradation: { ...plan.degradation!, topic },
    wal: { limits: LIMITS, syncDelayUs: 0, intervalMs: Number.POSITIVE_INFINITY },
  };
}
