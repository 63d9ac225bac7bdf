import type { DegradationReason } from "#contract/demotion.ts";
import type { Injector } from "./injector.ts";

export interface Scenario {
  readonly name: string;
  /** The reasons that a demotion may give. Empty: no broker may be demoted. */
  readonly reasons: readonly DegradationReason[];
  /** The degraded broker still replicates, so it can rejoin an ISR while the fault lasts. */
  readonly replicates?: true;
  /** The fault keeps the broker fenced, so the controller does not have to demote it. */
  readonly isFenced?: true;
  /** The fault is between two brokers, and the controller may demote either. */
  readonly isLink?: true;
  /** The evidence accuses a healthy broker, so the controller must revert its demotion. */
  readonly isMisleading?: true;
  readonly needs?: "flush" | "largeRecords" | "onePartition" | "allLeaders";
  inject(faults: Injector): void;
}

export interface DegradationPlan {
  readonly scenario: Scenario;
  /** The fault affects all brokers of the victim's node. */
  readonly affectsNode: boolean;
  readonly hasSecondFailure: boolean;
}

/** Faults of one broker or node that last. */
const DEGRADED: readonly Scenario[] = [
  { name: "slow disk", reasons: ["SlowDisk"], replicates: true, inject: (faults) => faults.slowDisks(faults.victims) },
  { name: "hung disk", reasons: ["SlowDisk"], inject: (faults) => faults.hangDisks() },
  { name: "hung fsync", reasons: ["SlowDisk"], needs: "flush", inject: (faults) => faults.hangFsyncs() },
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
    inject: (faults) => faults.pauseRepeatedly({ pausedMs: 2000, runningMs: 500 }),
  },
  {
    name: "flapping",
    reasons: ["SessionExpired", "Pauses", "SlowReplication"],
    inject: (faults) => faults.pauseRepeatedly({ pausedMs: 6000, runningMs: 4000 }),
  },
];

/** Conditions that a demotion would not improve. */
const HARMLESS: readonly Scenario[] = [
  { name: "no fault", reasons: [], inject() {} },
  { name: "all disks slow", reasons: [], inject: (faults) => faults.slowDisks([...faults.victims, ...faults.others]) },
  { name: "all links slow", reasons: [], needs: "allLeaders", inject: (faults) => faults.slowAllLinks() },
  { name: "one short pause", reasons: [], inject: (faults) => faults.pauseOnce() },
  { name: "all processes paused", reasons: [], inject: (faults) => faults.pauseAll() },
  { name: "rolling restart", reasons: [], inject: (faults) => faults.roll([...faults.victims, ...faults.others]) },
  { name: "catching up", reasons: [], needs: "largeRecords", inject: (faults) => faults.crashAndCatchUp() },
];

/** Idle links give no evidence, so the only leader seems to be the cause. */
const MISLEADING: Scenario = {
  name: "all links slow, one leader",
  reasons: ["SlowReplication"],
  isMisleading: true,
  needs: "onePartition",
  inject: (faults) => faults.slowAllLinks(),
};

export const SCENARIOS: readonly Scenario[] = [...DEGRADED, ...HARMLESS, MISLEADING];
