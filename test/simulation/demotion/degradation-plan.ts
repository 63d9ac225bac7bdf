import type { RunPlan } from "../plan.ts";
import type { TopicPlan } from "../workload.ts";
import type { SeededRandom } from "../world/random.ts";
import { SCENARIOS } from "./scenarios.ts";

/** Shorter than a fault, so that a reinstatement during the fault would show. */
export const PROBATION_MS = 10_000;

/** By broker: its node. */
const LAYOUTS = [
  [0, 1, 2],
  [0, 1, 2],
  [0, 1, 2],
  [0, 1, 2, 3],
  [0, 1, 2, 0, 1, 2],
];

/** A cluster with the default timeouts and little traffic. Consecutive seeds have consecutive scenarios. */
export function degradedRunPlanOf(seed: number, random: SeededRandom): RunPlan {
  const scenario = SCENARIOS[seed % SCENARIOS.length]!;
  const machineOf = random.pick(LAYOUTS);
  const hasOnePartition = (random.chance(0.3) && scenario.needs !== "allLeaders") || scenario.needs === "onePartition";
  const partitionCount = hasOnePartition ? 1 : machineOf.length;
  const isFlushed = random.chance(0.15) || scenario.needs === "flush";
  const orders: TopicPlan = {
    name: "orders",
    partitionCount,
    firstPartitionCount: partitionCount,
    replicationFactor: 3,
    config: { "min.insync.replicas": random.pick(["1", "2", "2"]), ...(isFlushed && { "flush.messages": "1" }) },
    keys: null,
    isOutput: false,
  };
  // This partition cannot spare a replica. It is idle if `partitionCount` is 0.
  const size = { firstPartitionCount: 1, partitionCount: random.below(2), replicationFactor: 2 };
  return {
    cluster: {
      brokerCount: machineOf.length,
      machineOf,
      config: { "broker.demotion.probation.ms": String(PROBATION_MS) },
    },
    workload: {
      topics: [orders],
      volatileTopic: { ...orders, name: "scratch", ...size, config: {} },
      intervalMs: random.pick([400, 800]),
      hasDeletions: false,
      hasLargeRecords: scenario.needs === "largeRecords",
      requestTimeoutMs: 2000,
    },
    degradation: {
      scenario,
      affectsNode: random.chance(0.7) && !scenario.isLink,
      hasSecondFailure: random.chance(0.4),
    },
    copiers: null,
    hasNewGroups: false,
    hasSharers: false,
    damage: null,
    tiering: null,
    backup: null,
    healing: null,
    mirror: null,
    outageVariant: null,
  };
}
