import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { momentOf } from "../../../resources/timestamp.ts";
import { CLUSTER_ID_ANNOTATION, INSTANCE_LABEL, ownerOf, STORAGE_CLASS_ANNOTATION } from "../../../specs/naming.ts";
import { isDeletedWithCluster } from "../../../specs/stateful-set.ts";
import type { Action, ObjectIdentity } from "../actions/actions.ts";
import { type ClusterObserved, activeControllerStatus } from "../observation/cluster-observed.ts";
import { claimTemplateOf } from "./stateful-set-plan.ts";
import { type Claim, hasInstanceLabel, ownerUidOf } from "./storage-plan.ts";

/** Claims and token: what may outlive its Cluster, and what others must not take for theirs meanwhile. */

interface Lasting {
  readonly kind: "PersistentVolumeClaim" | "Secret";
  readonly name: string;
  readonly uid: string;
  readonly owner: string | null;
  readonly hasInstanceLabel: boolean;
}

const secretOf = (secret: KubernetesObject): Lasting => ({
  kind: "Secret",
  name: secret.metadata.name,
  uid: secret.metadata.uid ?? "",
  owner: ownerUidOf(secret),
  hasInstanceLabel: hasInstanceLabel(secret),
});

/**
 * Under deletionPolicy Delete claims and token go with the Cluster; else they must not. Neither keeps the label by
 * which Argo CD would prune it: a StatefulSet gives it to claims that it makes, earlier operators gave it to tokens.
 * Claims are told whose data they hold.
 */
export function retentionActions(observed: ClusterObserved): Action[] {
  const { cluster, claims, lastingSecrets } = observed;
  const wanted = isDeletedWithCluster(cluster) ? (cluster.metadata.uid ?? null) : null;
  const ownerReferences = wanted === null ? null : [ownerOf(cluster)];
  const patch = ({ kind, name, uid }: Lasting, key: string, metadata: object): Action => {
    const object: ObjectIdentity = { kind, namespace: cluster.metadata.namespace ?? "", name, uid };
    return { kind: "patch", key: `${key} of ${name}`, object, patch: { metadata } };
  };
  const volumes = claims.map((claim) => ({ kind: "PersistentVolumeClaim" as const, ...claim }));
  const all: readonly Lasting[] = [...volumes, ...lastingSecrets.map(secretOf)];
  const template = claimTemplateOf(observed.statefulSet);
  const clusterId = activeControllerStatus(observed)?.clusterId ?? "";
  const unnamed = clusterId === "" ? [] : volumes.filter((claim) => claim.clusterId === null);
  const templateSinceMs = momentOf(observed.statefulSet?.metadata.creationTimestamp) ?? 0;
  // An admission policy may have changed the class. But an older PVC may have the class of an earlier template.
  const isFromTemplate = ({ isEmpty, storageClass, createdAtMs }: Claim): boolean =>
    (storageClass !== null && storageClass === template?.storageClass) ||
    (isEmpty && (template?.storageClass === null || (createdAtMs ?? 0) > templateSinceMs));
  return [
    ...all
      .filter((one) => one.hasInstanceLabel)
      .map((one) => patch(one, "label", { labels: { [INSTANCE_LABEL]: null } })),
    ...all.filter(({ owner }) => owner !== wanted).map((one) => patch(one, "owner", { ownerReferences })),
    // A PVC that the StatefulSet created has the class of the claim template, which may change later.
    ...volumes
      .filter(({ desiredClass }) => desiredClass === null && template !== null)
      .filter(isFromTemplate)
      .map((one) => patch(one, "class", { annotations: { [STORAGE_CLASS_ANNOTATION]: template?.storageClass ?? "" } })),
    ...unnamed.map((one) => patch(one, "cluster", { annotations: { [CLUSTER_ID_ANNOTATION]: clusterId } })),
  ];
}
