import type { RunPlan } from "../plan.ts";
import type { TopicPlan } from "../workload.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { PROBATION_MS, SCENARIOS } from "./scenarios.ts";
import type { Scenario } from "./trial.ts";

/** By broker: its node. */
const LAYOUTS = [
  [0, 1, 2],
  [0, 1, 2],
  [0, 1, 2],
  [0, 1, 2, 3],
  [0, 1, 2, 0, 1, 2],
];
const TWO_REPLICA_LAYOUTS = [
  [0, 1],
  [0, 1, 2],
];

/** Consecutive seeds have consecutive scenarios. */
export const degradedRunPlanOf = (seed: number, random: SeededRandom): RunPlan =>
  scenarioRunPlanOf(SCENARIOS[seed % SCENARIOS.length]!, random);

/** A cluster with the default timeouts and little traffic. */
export function scenarioRunPlanOf(scenario: Scenario, random: SeededRandom): RunPlan {
  const { needs, probationMs = PROBATION_MS } = scenario;
  const machineOf = random.pick(needs === "twoReplicas" ? TWO_REPLICA_LAYOUTS : LAYOUTS);
  const allLead = needs === "allLeaders" || needs === "twoReplicas";
  const hasOnePartition = (random.chance(0.3) && !allLead) || needs === "onePartition";
  const partitionCount = hasOnePartition ? 1 : machineOf.length;
  const isFlushed = (random.chance(0.15) && needs !== "noFlush") || needs === "flush";
  const orders: TopicPlan = {
    name: "orders",
    partitionCount,
    firstPartitionCount: partitionCount,
    replicationFactor: needs === "twoReplicas" ? 2 : 3,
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
      config: { "broker.demotion.probation.ms": String(probationMs) },
    },
    workload: {
      topics: [orders],
      volatileTopic: { ...orders, name: "scratch", ...size, config: {} },
      intervalMs: random.pick([400, 800]),
      hasDeletions: false,
      hasLargeRecords: needs === "largeRecords",
      requestTimeoutMs: 2000,
    },
    degradation: {
      scenario,
      topic: orders,
      probationMs,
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
    wal: null,
  };
}
