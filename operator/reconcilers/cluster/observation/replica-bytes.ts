import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { minSizeOf } from "../../../specs/stateful-set.ts";
import { currentSizeOf } from "../plans/current-size.ts";
import { replicasOf } from "../plans/stateful-set-plan.ts";
import { amount } from "../plans/storage-plan.ts";
import { claimOfBroker, isReplacementRequested } from "../volumes/outdated-volumes.ts";
import { idsBetween } from "../volumes/replacement-step.ts";
import type { ClusterObserved } from "./cluster-observed.ts";

/** The controller reads every partition for its answer, so it is asked only when a smaller volume may be created. */
export async function observeReplicaBytes(
  sources: Pick<ClusterObserved, "cluster" | "claims" | "statefulSet" | "status">,
  control: ClusterControl | null,
): Promise<ClusterObserved["replicaBytes"]> {
  const { cluster, claims, statefulSet, status } = sources;
  const size = amount(currentSizeOf(sources));
  const mayShrink = isReplacementRequested(cluster) && claims.some(({ requested }) => amount(requested) > size);
  const brokers = idsBetween(0, Math.max(cluster.spec.replicas, replicasOf(statefulSet) ?? 0));
  const mayFallBack = size > amount(minSizeOf(cluster)) && brokers.some((id) => !claimOfBroker(sources, id));
  if (control === null || status?.condition !== "active" || !(mayShrink || mayFallBack)) return null;
  // A new controller knows the sizes only after each leader has reported them.
  const reporters = new Set(status.balancing?.brokers.map(({ broker }) => broker));
  const areReported = status.brokers.every(({ id, leads }) => leads === 0 || reporters.has(id));
  return areReported ? control.read("replicaBytes") : null;
}
