import { type KubernetesObject, type ObjectName, objectKey, objectNameOf } from "../ports/kubernetes.ts";
import type { NamespaceSelector } from "../resources/namespace-selector.ts";
import { unknownFieldIn } from "../resources/unknown-fields.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";

/** A resource that names its Cluster: a Topic or a User. */
export interface Referring extends KubernetesObject {
  readonly spec: { readonly clusterRef: { readonly name: string; readonly namespace?: string } };
}

export const clusterNameOf = ({ metadata, spec }: Referring): ObjectName => ({
  namespace: spec.clusterRef.namespace ?? metadata.namespace ?? "",
  name: spec.clusterRef.name,
});

interface SelectionFailure {
  readonly reason: "NamespacesNotReadable" | "InvalidSelector";
  readonly advice: string;
}

export interface NamespaceSelection {
  /** The namespaces that matched when they were last read. */
  readonly names: ReadonlySet<string>;
  /** Why `names` cannot be relied on; null if it can. */
  readonly failure: SelectionFailure | null;
}

/** A Cluster as `clusterWithLimits` returns it. Without `selection`, the result of a selector is unknown. */
export interface ResolvedCluster extends ClusterResource {
  readonly selection?: NamespaceSelection;
}

export const UNLISTED: SelectionFailure = {
  reason: "NamespacesNotReadable",
  advice: "The namespaces have not been listed yet.",
};

export const selectorOf = ({ spec: { allowedNamespaces } }: ClusterResource): NamespaceSelector | undefined =>
  allowedNamespaces?.from === "Names" ? allowedNamespaces.selector : undefined;

/** Whether the Cluster allows the namespace whatever its labels are. */
function isAllowedBySpec(cluster: ClusterResource, namespace: string): boolean {
  if (namespace === cluster.metadata.namespace) return true;
  const { from = "Same", names = [] } = cluster.spec.allowedNamespaces ?? {};
  return from === "All" || (from === "Names" && names.includes(namespace));
}

/** Why it is unknown whether the Cluster allows the namespace; null if that is known. */
export function selectionFailure(cluster: ResolvedCluster, namespace: string): SelectionFailure | null {
  if (selectorOf(cluster) === undefined || isAllowedBySpec(cluster, namespace)) return null;
  return cluster.selection === undefined ? UNLISTED : cluster.selection.failure;
}

/** False also while the answer is unknown. To take anything from a namespace, ask `mayBeAllowed`. */
export const isAllowed = (cluster: ResolvedCluster, namespace: string): boolean =>
  isAllowedBySpec(cluster, namespace) ||
  (cluster.selection?.failure === null && cluster.selection.names.has(namespace));

export const mayBeAllowed = (cluster: ResolvedCluster, namespace: string): boolean =>
  isAllowed(cluster, namespace) || selectionFailure(cluster, namespace) !== null;

/** The tenants that the Cluster names or selects, and those among `candidates` that it may allow. */
export function knownTenantsOf(cluster: ResolvedCluster, candidates: readonly string[]): string[] {
  const { names = [] } = cluster.spec.allowedNamespaces ?? {};
  return [...new Set([...names, ...(cluster.selection?.names ?? []), ...candidates])].filter(
    (namespace) => namespace !== cluster.metadata.namespace && mayBeAllowed(cluster, namespace),
  );
}

/** Whether a namespace can become a tenant without a change of the Cluster. */
export const admitsUnnamed = (cluster: ClusterResource): boolean =>
  cluster.spec.allowedNamespaces?.from === "All" || selectorOf(cluster) !== undefined;

/** The older of two has the name that both claim; of the same second, the one whose uid sorts first. */
export function isOlder(a: Referring, b: Referring): boolean {
  const [first, second] = [a.metadata.creationTimestamp ?? "", b.metadata.creationTimestamp ?? ""];
  return first === second ? (a.metadata.uid ?? "") < (b.metadata.uid ?? "") : first < second;
}

export interface Advice {
  readonly text: string;
  /** Deleting the owner hands its topic or user over to the waiting resource. */
  readonly isSuccessor: boolean;
}

/** What to do about a conflict with `owner`, and what deleting `owner` would do. */
export type ConflictAdvice = (conflict: { cluster: ClusterResource; owner: ObjectName }) => Advice;

interface Claimed {
  /** Every resource of the kind that claims the same name. */
  readonly conflicts: readonly Referring[];
  readonly name: string;
  readonly cluster: ClusterResource | null;
  /** The conflicting resource that already owns the topic or user. It keeps the name, whatever its age. */
  readonly holder?: Referring | undefined;
  readonly adviceOn: ConflictAdvice;
}

/** Why a resource gets nothing of its Cluster, whatever it asks for. */
export interface ReferenceBlocker {
  readonly reason:
    | "ClusterNotFound"
    | "NamespaceNotAllowed"
    | "UnknownField"
    | "ResourceConflict"
    | SelectionFailure["reason"];
  readonly message: string;
  /** The conflicting resource, if deleting it hands its topic or user over to this resource. */
  readonly takesOverFrom?: string;
}

/** Null when the Cluster exists and allows the resource's namespace, and no other resource has the name. */
export function referenceBlocker(
  resource: Referring,
  { conflicts, name, cluster, holder, adviceOn }: Claimed,
): ReferenceBlocker | null {
  const { kind, metadata } = resource;
  const ref = clusterNameOf(resource);
  if (cluster === null) {
    const message = `Namespace ${ref.namespace} has no Cluster ${ref.name}. Create it, or correct clusterRef.`;
    return { reason: "ClusterNotFound", message };
  }
  const namespace = metadata.namespace ?? "";
  const named = `Cluster ${ref.namespace}/${ref.name}`;
  const failure = selectionFailure(cluster, namespace);
  if (failure !== null) {
    const says = `The operator cannot tell whether ${named} selects namespace ${namespace}, and applies no change.`;
    return { reason: failure.reason, message: `${says} ${failure.advice}` };
  }
  if (!isAllowed(cluster, namespace)) {
    const message = `${named} does not accept ${kind}s from namespace ${namespace}; see its spec.allowedNamespaces.`;
    return { reason: "NamespaceNotAllowed", message };
  }
  // The field may be a restriction that a newer operator applied.
  const unknown = unknownFieldIn(resource);
  if (unknown !== null) return { reason: "UnknownField", message: unknown };
  const allowed = admitted(conflicts, cluster);
  const first = allowed.find((one) => one === holder) ?? allowed.find((one) => isOlder(one, resource));
  if (first === undefined || first.metadata.uid === metadata.uid) return null;
  const owner = objectNameOf(first);
  const { text, isSuccessor } = adviceOn({ cluster, owner });
  const message = `${kind} ${objectKey(owner)} already has the name ${name}. ${text}`;
  return { reason: "ResourceConflict", message, ...(isSuccessor && { takesOverFrom: objectKey(owner) }) };
}

/** A resource that is not let in must not hold a name against those that are. */
const admitted = <Resource extends Referring>(
  conflicts: readonly Resource[],
  cluster: ClusterResource,
): readonly Resource[] => conflicts.filter(({ metadata }) => mayBeAllowed(cluster, metadata.namespace ?? ""));

/** Why a Topic or User waits while `ClusterQuestions.awaitsRestore`. */
export const AWAITS_RESTORE = "The Cluster has not been restored yet; see its condition Restored.";
