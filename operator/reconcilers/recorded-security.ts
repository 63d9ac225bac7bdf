import { type ObjectName, objectNameOf } from "../ports/kubernetes.ts";
import { type ClusterResource, clusterIn } from "../specs/custom-resources.ts";
import { namesOf } from "../specs/naming.ts";
import { removedLimits, removedProtections, type SecurityRecord, securityRecordIn } from "../specs/security-record.ts";
import type { Caches } from "./caches.ts";
import { clusterNameOf, type Referring, type ResolvedCluster } from "./cluster-reference.ts";

/* What the reconcilers of Topics and Users need of a Cluster's security record. */

export function recordOf(caches: Caches, cluster: ClusterResource): SecurityRecord | null {
  const { namespace, name } = objectNameOf(cluster);
  return securityRecordIn(caches.get("Secret", { namespace, name: namesOf(name).secret }));
}

/** The spec has lost TLS, authentication or authorization without an explicit instruction. */
export function isSecurityRemoved(caches: Caches, cluster: ClusterResource): boolean {
  const record = recordOf(caches, cluster);
  return record !== null && removedProtections(record.protection, cluster).length > 0;
}

/** The cached Cluster, with its selected namespaces, and with the recorded tenant limits if its spec has lost them. */
export function clusterWithLimits(caches: Caches, name: ObjectName): ResolvedCluster | null {
  const cached = clusterIn(caches.clusters.get(name));
  if (cached === null) return null;
  const cluster = withRecordedLimits(cached, recordOf(caches, cached));
  const selection = caches.selections.of(name);
  return selection === undefined ? cluster : { ...cluster, selection };
}

export function withRecordedLimits(cluster: ClusterResource, record: SecurityRecord | null): ClusterResource {
  const limits = removedLimits(record, cluster);
  if (limits.length === 0) return cluster;
  const allowedNamespaces = { ...cluster.spec.allowedNamespaces, limits: [...limits] };
  return { ...cluster, spec: { ...cluster.spec, allowedNamespaces } };
}

/**
 * The resource is a tenant's, and the record that may limit it, or the labels that may select its namespace, have not
 * been read yet.
 */
export function awaitsRecord(caches: Caches, resource: Referring): boolean {
  const name = clusterNameOf(resource);
  const { namespace = "" } = resource.metadata;
  if (name.namespace === namespace || caches.clusters.get(name) === null) return false;
  // The watch of a new namespace's resources can be ahead of the watch of namespaces.
  if (caches.selections.isListing(name) || caches.selections.isUnseen(name, namespace)) return true;
  return caches.unsyncedIn(name.namespace).includes("Secret");
}
