import type { Kind, Kubernetes, KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { CLUSTER_LABEL } from "../../../specs/naming.ts";
import { clusterIdOf, ownerUidOf } from "../plans/storage-plan.ts";

/** What a deleted Cluster of the same name left to a new one. */
export interface Leftovers {
  /**
   * It was deleted with all it had, and some of that is still here. Kubernetes removes it in any order: a cluster that
   * took up a part of it would miss the rest.
   */
  readonly isLeaving: boolean;
  /** The cluster whose data the claims hold; "" when they do not say, or not the same. */
  readonly clusterId: string;
  /** There is metadata or a PVC: it was a cluster before. */
  readonly hasData: boolean;
  /** The operator was permitted to list every kind. */
  readonly isComplete: boolean;
}

const LASTING: readonly Kind[] = ["PersistentVolumeClaim", "Secret", "MetadataShard"];

/** Asks the API server itself; null when it does not answer. */
export async function leftoversOf(cluster: ClusterResource, kubernetes: Kubernetes): Promise<Leftovers | null> {
  const { name, namespace = "", uid } = cluster.metadata;
  const left: KubernetesObject[] = [];
  let isComplete = true;
  for (const kind of LASTING) {
    const found = await kubernetes.list(kind, { namespace, labels: { [CLUSTER_LABEL]: name }, isMetadataOnly: true });
    if (found.kind === "unreachable") return null;
    if (found.kind === "done") left.push(...found.value);
    else isComplete = false;
  }
  const [clusterId = "", ...others] = new Set(left.flatMap((object) => clusterIdOf(object) ?? []));
  return {
    isLeaving: left.some((object) => ![null, uid].includes(ownerUidOf(object))),
    clusterId: others.length === 0 ? clusterId : "",
    hasData: left.some(({ kind }) => kind !== "Secret"),
    isComplete,
  };
}
