import type { BalancingStatus } from "#contract/balancing.ts";
import type { KubernetesEvent } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";

const stateOf = ({ state }: BalancingStatus): string => state.charAt(0).toUpperCase() + state.slice(1);

/** Omits loads and the controller's message, which change with every sample. */
export function balancingFieldOf(balancing: BalancingStatus | undefined): { balancing?: object } {
  if (balancing === undefined || balancing.state === "disabled") return {};
  return { balancing: { state: stateOf(balancing), remainingPartitions: balancing.remainingPartitions } };
}

/** The Event for a change from the state in the Cluster's stored status. */
export function balancingEvent(
  cluster: ClusterResource,
  balancing: BalancingStatus | undefined,
): KubernetesEvent | null {
  const { state: before } = (cluster.status?.["balancing"] ?? {}) as { state?: string };
  if (balancing === undefined || before === stateOf(balancing)) return null;
  const event = (reason: string, message: string): KubernetesEvent => ({ type: "Normal", reason, message });
  if (balancing.state === "moving") {
    return event(
      "BalancingStarted",
      `Moving ${balancing.remainingPartitions} partitions to balance the brokers' load.`,
    );
  }
  if (balancing.state === "blocked") return { ...event("BalancingBlocked", balancing.message), type: "Warning" };
  // A plan that moves only leaders can start and finish between two reconciles.
  const hasMoved = before === "Moving" || (before === "Balanced" && balancing.state === "coolingDown");
  if (!hasMoved) return null;
  if (balancing.state === "paused") return event("BalancingPaused", balancing.message);
  return event("BalancingFinished", "Balancing has stopped moving partitions.");
}

export function hotPartitionWarning(balancing: BalancingStatus | undefined): string | null {
  const names = (balancing?.hotPartitions ?? []).map(({ topic, partition }) => `${topic}-${partition}`).sort();
  if (names.length === 0) return null;
  return (
    `These partitions each have more traffic than a broker's even share, which no move can balance: ` +
    `${names.join(", ")}. Add partitions, or spread the producers' keys.`
  );
}
