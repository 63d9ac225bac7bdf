import type { BrokerOverview } from "../../../ports/cluster-overview.ts";
import { namesOf, REPLACE_ANNOTATION } from "../../../specs/naming.ts";
import { isEphemeral } from "../../../specs/stateful-set.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { replacedOf } from "../plans/stateful-set-plan.ts";
import { displacementText } from "./displaced-broker.ts";

/** The steps that a user can still take for a broker without a session. Steps that were taken are omitted. */
export function nextStepsFor(broker: BrokerOverview, observed: ClusterObserved, isReplaceRefused: boolean): string[] {
  const { cluster, pods, claims } = observed;
  const displacement = observed.displacements.find((one) => one.broker === broker.id);
  if (displacement !== undefined) return [displacementText(observed, displacement)];
  const pod = pods.find((one) => one.broker === broker.id);
  const claim = claims.find(({ name }) => name === namesOf(cluster.metadata.name).claim(broker.id));
  const value = `${broker.id}@${broker.storageId}`;
  const isRequested = cluster.metadata.annotations?.[REPLACE_ANNOTATION]?.split(",")[0] === value;
  const isReplacing = isRequested && !isReplaceRefused;
  // An automatic replacement has no annotation, and the condition Healing reports it.
  const isNoted = replacedOf(observed.statefulSet)?.startsWith(`${value} `) === true;
  // The old pod holds the old PVC until it is gone. A pod on a node after that is the replacement.
  const isOnOldNode = pod !== undefined && pod.node !== "" && (!(isReplacing || isNoted) || pod.isTerminating);
  const hasVolume = !isEphemeral(cluster) && claim?.isPending !== true;
  return [
    ...(isReplacing ? [`The volume of broker ${broker.id} is being replaced.`] : []),
    ...(isOnOldNode
      ? ["If its node is lost, restore the node or add the taint node.kubernetes.io/out-of-service."]
      : []),
    ...(hasVolume && !isRequested && !isNoted
      ? [`If its volume is lost, annotate the Cluster with ${REPLACE_ANNOTATION}="${value}".`]
      : []),
  ];
}
