import type { Breakdown } from "../../../ports/cluster-control.ts";
import { type ConditionState, condition } from "../../conditions.ts";

/** What one operator serves, in the terms of the chart's value `capacity`. */
export interface Capacity {
  readonly clusters: number;
  readonly partitions: number;
  readonly topics: number;
}

/** How the operator's process fares with a Cluster. */
export interface HostObserved {
  readonly breakdown: Breakdown | null;
  /** What the operator serves, while its memory is not enough for that; else null. */
  readonly shortOf: Capacity | null;
}

/** Rounded up to two digits, so that the conditions of all Clusters are not written anew for each new topic. */
function roughly(count: number): number {
  const unit = 10 ** Math.max(0, String(count).length - 2);
  return Math.ceil(count / unit) * unit;
}

function advice({ clusters, partitions, topics }: Capacity): string {
  const values = `clusters: ${roughly(clusters)}, partitions: ${roughly(partitions)}, topics: ${roughly(topics)}`;
  return `In the chart's values, set capacity above the current load (${values}), or raise resources.limits.memory.`;
}

export function operatorMemoryOf({ breakdown, shortOf }: HostObserved): ConditionState {
  if (shortOf === null) return condition("True", "Sufficient", "The operator has enough memory.");
  if (breakdown?.kind === "outOfMemory") {
    return condition(
      "False",
      "ControllerOutOfMemory",
      `The cluster's controller ran out of memory. ${advice(shortOf)}`,
    );
  }
  return condition("False", "MemoryNearLimit", `The operator's memory is near its limit. ${advice(shortOf)}`);
}

/** `Ready` of a Cluster whose controller is starting. */
export function startingOf(host: HostObserved): ConditionState {
  const { kind } = host.breakdown ?? {};
  if (kind === undefined) return condition("Unknown", "Starting", "The cluster's controller is starting.");
  const meanwhile = "Until it has restarted, there is no failover: if a broker stops, its partitions stall.";
  if (kind === "outOfMemory") {
    return condition("Unknown", "ControllerOutOfMemory", `${operatorMemoryOf(host).message} ${meanwhile}`);
  }
  const what = kind === "bug" ? "failed" : "stalled";
  return condition(
    "Unknown",
    "ControllerRestarting",
    `The cluster's controller ${what}; see the operator's log. ${meanwhile}`,
  );
}
