import type { ClusterSpec } from "../../../resources/cluster.ts";
import { type ConditionState, condition } from "../../conditions.ts";

/** Warns about the defaults that `spec.resources` has removed. Null for a Cluster that uses the defaults. */
export function resourcesCompleteOf({ resources }: Pick<ClusterSpec, "resources">): ConditionState | null {
  if (resources === undefined) return null;
  const { requests, limits } = resources;
  if (limits?.memory === undefined) {
    const message =
      "spec.resources replaces all defaults, so the operator sets neither a memory limit nor a heap limit for the " +
      "brokers. Set spec.resources.limits.memory.";
    return condition("False", "MemoryLimitMissing", message);
  }
  // Kubernetes uses a limit as the default of its request.
  if ((requests?.cpu ?? limits.cpu) === undefined) {
    const message =
      "spec.resources replaces all defaults, so the brokers request no CPU. Set spec.resources.requests.cpu.";
    return condition("False", "CpuRequestMissing", message);
  }
  return condition("True", "AsExpected", "The brokers have a CPU request, a memory limit and a heap limit.");
}
