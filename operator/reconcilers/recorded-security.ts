import { objectNameOf } from "../ports/kubernetes.ts";
import type { ClusterResource } from "../specs/custom-resources.ts";
import { namesOf } from "../specs/naming.ts";
import { removedProtections, type SecurityRecord, securityRecordIn } from "../specs/security-record.ts";
import type { Caches } from "./caches.ts";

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
