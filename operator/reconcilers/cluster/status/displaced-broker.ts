import type { BrokerOverview, ClusterOverview } from "../../../ports/cluster-overview.ts";
import { namesOf } from "../../../specs/naming.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import type { Displacement } from "../observation/displacements.ts";
import { isPermanentlyStuck } from "../observation/pods.ts";
import { possibleLossOf } from "../plans/replace-plan.ts";
import { podProblem } from "./pod-problem.ts";

/*
 * The scheduler races with the operator, so plans/node-contention.ts cannot prevent every displacement. One of the
 * brokers with a volume on the full node must then get a new volume. The status names one step at a time: a broker
 * whose volume is needed first takes the place of another broker, which is then the displaced one.
 */

const brokerIn = (status: ClusterOverview, broker: number): BrokerOverview | undefined =>
  status.brokers.find(({ id }) => id === broker);

const assignedTo = (status: ClusterOverview, broker: number): number => brokerIn(status, broker)?.assigned ?? 0;

/** Whether the broker's volume may have records that no running broker has. */
function isVolumeNeeded(status: ClusterOverview, id: number): boolean {
  const broker = brokerIn(status, id);
  if (broker === undefined) return false;
  if (broker.onlyCopies + broker.lastCopies.count > 0 || possibleLossOf(broker) !== null) return true;
  // Even a replica that is not in sync may be the best one left of a partition without a leader.
  return broker.isFenced && broker.assigned > 0 && status.partitions.offline.count > 0;
}

function nextStep(observed: ClusterObserved, { broker, node, isNodeClosed }: Displacement): string {
  const status = activeControllerStatus(observed);
  if (status === null) return "Keep its PVC, and wait for the controller; see Ready.";
  const [neighbor] = observed.pods
    .filter((pod) => pod.node === node && !isVolumeNeeded(status, pod.broker))
    .sort((a, b) => assignedTo(status, a.broker) - assignedTo(status, b.broker));
  const savesCopying = neighbor && assignedTo(status, neighbor.broker) === 0 && assignedTo(status, broker) > 0;
  if (!isVolumeNeeded(status, broker) && savesCopying !== true) {
    const claim = namesOf(observed.cluster.metadata.name).claim(broker);
    const step = `Make sure that another node has room for a broker, and delete PVC ${claim} and its pod.`;
    return `No partition depends on its volume. ${step}`;
  }
  if (neighbor === undefined) {
    return (
      "Keep its PVC. Every broker on that node may have the only copy of records, so none can stop. Reassign the " +
      "partitions of one of them to other nodes, and export its set-aside records, if any."
    );
  }
  const opening = isNodeClosed
    ? ` First uncordon node ${node}, and allow it in spec.affinity and spec.tolerations.`
    : "";
  return `Keep its PVC.${opening} Delete pod ${neighbor.name}, so that broker ${broker} takes its place.`;
}

/** The cause, and the next step that loses no record. */
export function displacementText(observed: ClusterObserved, displacement: Displacement): string {
  const { broker, node, isProven } = displacement;
  const cause = isProven
    ? `Broker ${broker} is displaced: other brokers fill node ${node}, which has its local volume.`
    : `Other brokers fill node ${node}, where broker ${broker} last ran. With a network volume, the broker needs ` +
      "another node. With a local volume on that node, the broker is displaced, and the following applies.";
  return `${cause} ${nextStep(observed, displacement)}`;
}

/** Makes the Cluster Stalled. A broker that may have a network volume first gets the time to find another node. */
export function stalledDisplacementOf(observed: ClusterObserved): ConditionState | null {
  const status = activeControllerStatus(observed);
  if (status === null) return null;
  const stalled = observed.displacements.flatMap((displacement) => {
    const pod = observed.pods.find(({ broker }) => broker === displacement.broker)!;
    return displacement.isProven || isPermanentlyStuck(pod, observed.nowMs) ? { displacement, pod } : [];
  });
  const first = stalled.find(({ pod }) => isVolumeNeeded(status, pod.broker)) ?? stalled[0];
  if (first === undefined) return null;
  const message = `${displacementText(observed, first.displacement)}${podProblem({ ...observed, pods: [first.pod] })}`;
  return { ...condition("True", "BrokerCannotStart", message), needsAdministrator: true };
}
