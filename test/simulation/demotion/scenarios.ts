import { BULK_LOAD_MS, startBulkLoad } from "./bulk-load.ts";
import {
  noDemotion,
  normalService,
  nothingLost,
  RECOVERED_WITHIN_MS,
  reinstatedDespiteSlowFsyncs,
  replacedLeader,
  revertedDemotion,
  swappedAfter,
  unaffectedByPause,
} from "./outcomes.ts";
import type { Outcome, Scenario } from "./trial.ts";

/** Shorter than a fault, so that a reinstatement during the fault would show. */
export const PROBATION_MS = 10_000;
/** Only probes show some faults of a demoted broker. They must keep it out for three probations. */
const THREE_PROBATIONS_MS = RECOVERED_WITHIN_MS + 3 * PROBATION_MS;

const expecting = (expect: Outcome, scenarios: readonly Omit<Scenario, "expect">[]): Scenario[] =>
  scenarios.map((scenario) => ({ ...scenario, expect }));

/** Faults of one broker or node that last. */
const DEGRADED = expecting(normalService, [
  { name: "slow disk", reasons: ["SlowDisk"], replicates: true, inject: (faults) => faults.slowDisks(faults.victims) },
  { name: "hung disk", reasons: ["SlowDisk"], inject: (faults) => faults.hangDisks() },
  {
    name: "hung fsync",
    reasons: ["SlowDisk"],
    needs: "flush",
    faultMs: THREE_PROBATIONS_MS,
    inject: (faults) => faults.hangFsyncs(),
  },
  { name: "cut from peers", reasons: ["SlowReplication"], inject: (faults) => faults.cutFrom(faults.others) },
  {
    name: "one cut link",
    reasons: ["SlowReplication"],
    isLink: true,
    inject: (faults) => faults.cutFrom([faults.peer]),
  },
  { name: "slow links", reasons: ["SlowReplication"], replicates: true, inject: (faults) => faults.slowLinks() },
  {
    name: "large packets dropped",
    reasons: ["SlowReplication"],
    needs: "largeRecords",
    faultMs: THREE_PROBATIONS_MS,
    inject: (faults) => faults.dropLargePackets(),
  },
  {
    name: "cut from the controller",
    reasons: ["SessionExpired"],
    isFenced: true,
    inject: (faults) => faults.cutFromController(),
  },
  {
    name: "repeated pauses",
    reasons: ["Pauses", "SlowReplication"],
    replicates: true,
    faultMs: THREE_PROBATIONS_MS,
    inject: (faults) => faults.pauseRepeatedly({ pausedMs: 2000, runningMs: 500 }),
  },
  {
    name: "flapping",
    reasons: ["SessionExpired", "Pauses", "SlowReplication"],
    inject: (faults) => faults.pauseRepeatedly({ pausedMs: 6000, runningMs: 4000 }),
  },
]);

/** Conditions that a demotion would not improve. */
const HARMLESS = expecting(noDemotion, [
  { name: "no fault", reasons: [], inject() {} },
  { name: "all disks slow", reasons: [], inject: (faults) => faults.slowDisks([...faults.victims, ...faults.others]) },
  { name: "all links slow", reasons: [], needs: "allLeaders", inject: (faults) => faults.slowAllLinks() },
  { name: "one short pause", reasons: [], inject: (faults) => faults.pauseOnce() },
  { name: "all processes paused", reasons: [], inject: (faults) => faults.pauseAll() },
  { name: "rolling restart", reasons: [], inject: (faults) => faults.roll([...faults.victims, ...faults.others]) },
  { name: "catching up", reasons: [], needs: "largeRecords", inject: (faults) => faults.crashAndCatchUp() },
]);

/** Idle links give no evidence, so the only leader seems to be the cause. */
const MISLEADING: Scenario = {
  name: "all links slow, one leader",
  reasons: ["SlowReplication"],
  needs: "onePartition",
  expect: revertedDemotion,
  inject: (faults) => faults.slowAllLinks(),
};

/** Nothing fails, but one leader waits behind its own traffic. */
const BUSY = expecting(nothingLost, [
  { name: "bulk load, acks=1", reasons: [], faultMs: BULK_LOAD_MS, inject: (_, trial) => startBulkLoad(trial, 1) },
  { name: "bulk load, acks=all", reasons: [], faultMs: BULK_LOAD_MS, inject: (_, trial) => startBulkLoad(trial, -1) },
]);

/** The partitions cannot spare a replica. */
const TWO_REPLICAS: readonly Scenario[] = [
  {
    name: "two replicas, cut link",
    reasons: ["SlowReplication"],
    isLink: true,
    needs: "twoReplicas",
    // The cut outlasts `replica.lag.time.max.ms`, after which the follower is only in the ELR.
    faultMs: 40_000,
    expect: nothingLost,
    inject: (faults) => faults.cutFrom([faults.peer]),
  },
  {
    name: "two replicas, hung disk",
    reasons: ["SlowDisk"],
    needs: "twoReplicas",
    faultMs: 20_000,
    expect: replacedLeader,
    inject: (faults) => faults.hangDisks(),
  },
];

/** The first of two faults in sequence. It lasts until the second fault has had its outcome. */
const FIRST_FAULT = {
  reasons: ["SlowDisk"],
  faultMs: 45_000,
  inject: (faults) => faults.slowDisks(faults.victims, 800),
} satisfies Partial<Scenario>;

const SEQUENCES: readonly Scenario[] = [
  { ...FIRST_FAULT, name: "slow disk, then one pause of another broker", expect: unaffectedByPause },
  { ...FIRST_FAULT, name: "slow disk, then a hung disk", expect: swappedAfter((faults) => faults.hangDisks()) },
  {
    ...FIRST_FAULT,
    name: "slow disk, then a slower disk",
    expect: swappedAfter((faults) => faults.slowDisks(faults.victims, 3000)),
  },
  {
    name: "repeated pauses, then slow fsyncs on all disks",
    reasons: ["Pauses", "SlowReplication"],
    needs: "noFlush",
    faultMs: 12_000,
    // Longer than the time between the slow fsyncs.
    probationMs: 20_000,
    expect: reinstatedDespiteSlowFsyncs,
    inject: (faults) => faults.pauseRepeatedly({ pausedMs: 1800, runningMs: 200 }),
  },
];

export const SCENARIOS: readonly Scenario[] = [
  ...DEGRADED,
  ...HARMLESS,
  MISLEADING,
  ...TWO_REPLICAS,
  ...SEQUENCES,
  ...BUSY,
];
